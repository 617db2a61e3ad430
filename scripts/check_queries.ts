// Short for `node scripts/run.ts check-queries`.
import("./launch/run.mjs").then(({ run }) => run("check-queries"));
