// Short for `node scripts/run.ts faults chaos-random --minutes 15 --faults 50 --no-transactions`.
process.argv.splice(
  2,
  0,
  "faults",
  "chaos-random",
  "--minutes",
  "15",
  "--faults",
  "50",
  "--no-transactions",
);
import("../run.ts");
