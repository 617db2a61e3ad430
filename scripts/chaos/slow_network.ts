// Short for `node scripts/run.ts faults chaos slow-network --long`.
process.argv.splice(2, 0, "faults", "chaos", "slow-network", "--long");
import("../run.ts");
