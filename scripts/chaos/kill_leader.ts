// Short for `node scripts/run.ts faults chaos kill-leader --long`.
process.argv.splice(2, 0, "faults", "chaos", "kill-leader", "--long");
import("../run.ts");
