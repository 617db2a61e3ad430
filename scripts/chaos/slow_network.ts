// Short for `node scripts/run.ts chaos slow-network`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "slow-network"));
