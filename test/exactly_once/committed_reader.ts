// Kafka's console consumer, which reads a topic from its beginning, and only what is committed.

import { kafkaTool } from "../harness/java/kafka.ts";
import { RestartedProgram } from "../harness/restarted_program.ts";

export interface CommittedReaderOptions {
  readonly name: string;
  readonly addresses: string;
  readonly topic: string;
  readonly take: (line: string) => void;
}

export function readCommitted(options: CommittedReaderOptions): RestartedProgram {
  const { name, addresses, topic, take } = options;
  const command = kafkaTool("kafka-console-consumer", [
    ...["--bootstrap-server", addresses, "--topic", topic],
    ...["--from-beginning", "--isolation-level", "read_committed"],
  ]).flat();
  return new RestartedProgram({ name, command, take });
}
