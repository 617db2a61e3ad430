// Short for `node scripts/run.ts chaos torn-tail`.
import("../launch/run.mjs").then(({ run }) => run("chaos", "torn-tail"));
