// check_kafka_groups [--first ours|kafka] [--reactors N] [--kafka FILE]: Odradek and Apache Kafka
// take turns on one data directory while Java consumers and a Kafka Streams application keep
// running. Their groups must continue unchanged, also after compaction of __consumer_offsets.
void import("./launch/run.mjs").then(({ run }) => run("test/data_directory/groups/main.ts"));
