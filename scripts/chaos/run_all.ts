// Short for `node scripts/run.ts chaos`.
import("../launch/run.mjs").then(({ run }) => run("chaos"));
