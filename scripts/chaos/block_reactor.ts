// Short for `node scripts/run.ts faults chaos block-reactor --long`.
process.argv.splice(2, 0, "faults", "chaos", "block-reactor", "--long");
import("../run.ts");
