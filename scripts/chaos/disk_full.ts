// Short for `node scripts/run.ts faults chaos disk-full --long`.
process.argv.splice(2, 0, "faults", "chaos", "disk-full", "--long");
import("../run.ts");
