// Short for `node scripts/run.ts faults chaos torn-tail --long`.
process.argv.splice(2, 0, "faults", "chaos", "torn-tail", "--long");
import("../run.ts");
