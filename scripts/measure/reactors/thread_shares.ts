// thread_shares [--reactors N] [--partitions N] [--seconds N] [--override KEY=VALUE]: how the CPU
// time of a node is divided among its threads while zstd batches for one small topic saturate it.
void import("../../launch/run.mjs").then(({ run }) => run("test/measure/thread_shares.ts"));
