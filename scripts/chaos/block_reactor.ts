// Short for `node scripts/run.ts chaos block-reactor`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "block-reactor"));
