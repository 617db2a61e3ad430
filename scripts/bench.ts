// `npm run bench`: runs a case of scripts/tasks/measurements.ts.
import("./launch/run.mjs").then(({ run }) => run("bench"));
