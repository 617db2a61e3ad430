// Short for `node scripts/run.ts faults chaos rolling-restart --long`.
process.argv.splice(2, 0, "faults", "chaos", "rolling-restart", "--long");
import("../run.ts");
