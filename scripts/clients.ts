// clients [--only records,transactions,groups] [--records N] [--reactors N] [--kafka FILE]
// [--secure] [--embedded] [--features NAME,…] [--of kafka] [CLIENT …]: runs real client libraries
// against a node, and compares their transactions with those on Apache Kafka. `groups` tests the
// consumer group protocol (KIP-848); `--features` and `--of` apply only to it. With --secure each
// client authenticates with SCRAM over TLS, some also with certificates or tokens. With --embedded
// a broker of @odradek/testing replaces the node.
void import("./launch/run.mjs").then(({ run }) => run("test/clients/main.ts"));
