// Short for `node scripts/run.ts faults chaos slow-fsync --long`.
process.argv.splice(2, 0, "faults", "chaos", "slow-fsync", "--long");
import("../run.ts");
