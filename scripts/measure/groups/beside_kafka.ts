// beside_kafka [--rounds N] [--groups N] [--seconds N] [--warmup HEARTBEATS] [--reactors N]: the
// rebalance time and heartbeat cost of the consumer protocol, beside the Kafka in KAFKA_HOME.
void import("../../launch/run.mjs").then(({ run }) => run("test/measure/groups/beside_kafka.ts"));
