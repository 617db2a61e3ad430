// Lists the cases of `bench`. scripts/tasks/table.ts starts a known case without this module.

import { BENCH_CASES, caseName } from "../../scripts/tasks/measurements.ts";

const [first = "--help"] = process.argv.slice(2);
if (first !== "--help") {
  console.error(`Unknown case "${first}": \`npm run bench -- --help\` lists the cases`);
  process.exit(2);
}
console.log(`Usage: npm run bench -- [CASE] [--help | ARGUMENT …]

The default case is requests.
`);
const width = Math.max(...BENCH_CASES.map((task) => caseName(task).length));
for (const task of BENCH_CASES) console.log(`  ${caseName(task).padEnd(width)}  ${task.purpose}`);
