// Short for `node scripts/run.ts chaos pause-leader`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "pause-leader"));
