// Short for `node scripts/run.ts faults chaos rack-down --long`.
process.argv.splice(2, 0, "faults", "chaos", "rack-down", "--long");
import("../run.ts");
