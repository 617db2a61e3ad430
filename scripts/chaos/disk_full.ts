// Short for `node scripts/run.ts chaos disk-full`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "disk-full"));
