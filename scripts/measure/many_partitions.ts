// many_partitions [--topics N] [--partitions N] [--replicas N] [--every-ms N] [--records-s N]
// [--quiet-s N] [--reactors N]: topics are made on three controllers and three brokers, one request
// each; then a controller is killed and started again. How long that takes, how large a snapshot
// is, and what p99 those who write see meanwhile.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/many_partitions.ts"));
