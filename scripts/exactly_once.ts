// exactly_once [--of kafka] [--kills N] [--records N] [--lines N] [--reactors N] [--kafka FILE]
// [processor] [copiers] [streams] [streams-group] [connect]: the client's processor, Kafka's
// transactional copier, Kafka Streams with each group protocol, and Kafka Connect on three nodes.
// Nodes and applications are killed, and every record must come out once.
void import("./launch/run.mjs").then(({ run }) => run("test/exactly_once/main.ts"));
