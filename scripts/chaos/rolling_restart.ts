// Short for `node scripts/run.ts chaos rolling-restart`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "rolling-restart"));
