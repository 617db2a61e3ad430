// Short for `node scripts/run.ts chaos rack-down`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "rack-down"));
