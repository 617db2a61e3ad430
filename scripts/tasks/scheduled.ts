// Prints the job matrix of .github/workflows/scheduled.yml as JSON.

import { randomInt } from "node:crypto";
import { TASKS } from "./table.ts";

const seed = `${randomInt(1, 1e9)}`;
const jobs = TASKS.flatMap(({ name, scheduled = [], needs = [] }) =>
  scheduled.map((args) => ({
    task: `${name} ${args.replaceAll("{seed}", seed)}`.trim(),
    root: needs.includes("root"),
  })),
);
console.log(JSON.stringify(jobs));
