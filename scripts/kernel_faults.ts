// Short for `node scripts/run.ts kernel-faults`.
import("./launch/run.mjs").then(({ run }) => run("kernel-faults"));
