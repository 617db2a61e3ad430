// Short for `node scripts/run.ts chaos kill-leader`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "kill-leader"));
