// Short for `node scripts/run.ts faults chaos isolate isolate-one-way split-brain --long`.
process.argv.splice(2, 0, "faults", "chaos", "isolate", "isolate-one-way", "split-brain", "--long");
import("../run.ts");
