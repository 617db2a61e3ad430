// Short for `node scripts/run.ts chaos all-down`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "all-down"));
