// Short for `node scripts/run.ts chaos bit-flip`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "bit-flip"));
