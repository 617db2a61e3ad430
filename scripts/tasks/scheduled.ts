// Prints the job matrix of .github/workflows/scheduled.yml as JSON.

import { argumentsOf, jobsOf, newSeed } from "./jobs.ts";
import { TASKS } from "./table.ts";

const seed = newSeed();
const matrix = jobsOf(TASKS, "scheduled").map((job) => ({
  task: argumentsOf(job, seed, `/tmp/odradek-${seed}`).join(" "),
  root: job.needs.includes("root"),
}));
console.log(JSON.stringify(matrix));
