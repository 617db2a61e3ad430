// Short for `node scripts/run.ts chaos slow-fsync`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "slow-fsync"));
