// beside_kafka [--rounds N] [--seconds N] [--warmup SECONDS] [--reactors N] [--consumers N]: the
// CPU time, redelivery latency and memory of share groups, beside the Kafka in KAFKA_HOME.
void import("../../launch/run.mjs").then(({ run }) => run("test/measure/share/beside_kafka.ts"));
