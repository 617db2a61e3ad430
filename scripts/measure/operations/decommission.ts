// decommission [--partitions N] [--megabytes N] [--throttle RATE] [--concurrency N] [--rate N]
// [--seconds N] [--timeline]: removes one of four nodes under load, with an interruption half way.
// Exits with 1 if a record is lost or duplicated, or if the producer's p99 is more than three times
// what it was before. --timeline prints the p99 of every second.
void import("../../launch/run.mjs").then(({ run }) => run("test/measure/decommission.ts"));
