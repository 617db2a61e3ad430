// Short for `node scripts/run.ts faults chaos all-down --long`.
process.argv.splice(2, 0, "faults", "chaos", "all-down", "--long");
import("../run.ts");
