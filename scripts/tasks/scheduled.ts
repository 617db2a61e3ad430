// Prints the job matrix of .github/workflows/scheduled.yml as JSON.

import { argumentsOf, newSeed } from "./jobs.ts";
import { TASKS } from "./table.ts";
import { needsOf } from "./task.ts";

const seed = newSeed();
const matrix = TASKS.flatMap((task) =>
  (task.scheduled ?? []).map((args) => ({
    task: argumentsOf(`${task.name} ${args}`, seed, `/tmp/odradek-${seed}`).join(" "),
    root: needsOf(task, args).includes("root"),
  })),
);
console.log(JSON.stringify(matrix));
