// Short for `node scripts/run.ts simulate`.
import("./launch/run.mjs").then(({ run }) => run("simulate"));
