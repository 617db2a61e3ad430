// Short for `node scripts/run.ts chaos-random`.
import("../launch/run.mjs").then(({ run }) => run("chaos-random"));
