// clients [--only records,transactions,groups,share] [--records N] [--reactors N] [--kafka FILE]
// [--secure] [--embedded] [--features NAME,…] [--of kafka] [CLIENT …]: runs real client libraries
// against a node, and compares their transactions with those on Apache Kafka. `groups` tests the
// consumer group protocol (KIP-848), and `share` share groups (KIP-932). `--of` applies only to
// these two, and `--features` only to `groups`. With --secure each client authenticates with SCRAM
// over TLS, some also with certificates or tokens. With --embedded a broker of @odradek/testing
// replaces the node.
void import("./launch/run.mjs").then(({ run }) => run("test/clients/main.ts"));
