// Short for `node scripts/run.ts faults chaos pause-leader --long`.
process.argv.splice(2, 0, "faults", "chaos", "pause-leader", "--long");
import("../run.ts");
