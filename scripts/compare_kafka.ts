// compare_kafka [--secure] [--record] [--peers DIR] [AREA …]: compares a node's responses with
// those of Apache Kafka. The area `share` selects all scenarios of share groups. With --secure both
// require authentication and have ACLs. --record only rewrites the recordings of Kafka's responses.
void import("./launch/run.mjs").then(({ run }) => run("test/compatibility/compare_kafka.ts"));
