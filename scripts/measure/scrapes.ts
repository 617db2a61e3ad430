// scrapes [--partitions N] [--megabytes N] [--rounds N]: what it costs that Prometheus asks a node
// every second: how long an answer takes, whether clients wait for it, and processor time.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/scrapes.ts"));
