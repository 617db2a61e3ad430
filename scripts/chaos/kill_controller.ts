// Short for `node scripts/run.ts chaos kill-controller`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "kill-controller"));
