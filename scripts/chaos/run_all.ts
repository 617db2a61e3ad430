// Short for `node scripts/run.ts faults chaos --long`.
process.argv.splice(2, 0, "faults", "chaos", "--long");
import("../run.ts");
