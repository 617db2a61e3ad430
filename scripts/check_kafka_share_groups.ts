// check_kafka_share_groups [--first ours|kafka] [--reactors N] [--kafka FILE] [--save]: Odradek and
// Apache Kafka take turns on one data directory. Each must continue the other's share groups, with
// the state and delivery count of every record. --save rewrites the directory that npm test uses.
void import("./launch/run.mjs").then(({ run }) => run("test/data_directory/share/main.ts"));
