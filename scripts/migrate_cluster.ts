// Short for `node scripts/run.ts migrate-cluster`.
import("./launch/run.mjs").then(({ run }) => run("migrate-cluster"));
