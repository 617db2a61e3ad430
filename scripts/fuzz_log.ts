// Short for `node scripts/run.ts fuzz-log`.
import("./launch/run.mjs").then(({ run }) => run("fuzz-log"));
