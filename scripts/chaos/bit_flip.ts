// Short for `node scripts/run.ts faults chaos bit-flip --long`.
process.argv.splice(2, 0, "faults", "chaos", "bit-flip", "--long");
import("../run.ts");
