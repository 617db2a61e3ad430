// Short for `node scripts/run.ts chaos isolate isolate-one-way split-brain`.
import("../launch/run.mjs").then(({ run }) =>
  run("chaos", "isolate", "isolate-one-way", "split-brain"),
);
