// Short for `node scripts/run.ts faults chaos kill-controller --long`.
process.argv.splice(2, 0, "faults", "chaos", "kill-controller", "--long");
import("../run.ts");
