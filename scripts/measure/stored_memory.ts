// stored_memory [--from-gb N] [--to-gb N] [--batch-bytes N] [--growth-mb-max N] [--reactors N]:
// whether the anonymous memory of a node grows with the bytes in its active segments.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/memory/stored_memory.ts"));
