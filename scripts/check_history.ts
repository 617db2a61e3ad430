// Short for `node scripts/run.ts check-history`.
import("./launch/run.mjs").then(({ run }) => run("check-history"));
