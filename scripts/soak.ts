// Short for `node scripts/run.ts soak`.
import("./launch/run.mjs").then(({ run }) => run("soak"));
