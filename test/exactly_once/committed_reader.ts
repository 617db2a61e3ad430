// Kafka's console consumer, which reads a topic from its beginning, and only what is committed.

import { RestartedProgram } from "../harness/restarted_program.ts";

/** Virtual machines that start quickly. */
export const QUICK_JAVA = ["-Xmx192M", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"] as const;

export interface CommittedReaderOptions {
  readonly name: string;
  /** The reference's script. */
  readonly peer: string;
  readonly addresses: string;
  readonly topic: string;
  readonly take: (line: string) => void;
}

export function readCommitted(options: CommittedReaderOptions): RestartedProgram {
  const { name, peer, addresses, topic, take } = options;
  const command = [
    ...[peer, "tool", "kafka-console-consumer", "--bootstrap-server", addresses],
    ...["--topic", topic, "--from-beginning", "--isolation-level", "read_committed"],
  ];
  const env = { KAFKA_TOOL_OPTS: QUICK_JAVA.join(" ") };
  return new RestartedProgram({ name, command, env, take });
}
