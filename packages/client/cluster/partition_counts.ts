// Reads partition counts from a coordinator, for callers that must depend on no other broker.

import { Metadata } from "@odradek/protocol/messages/metadata";
import type { Coordinator } from "./coordinator.ts";

/** One attempt. A topic that the broker does not know has 0. Throws like `Coordinator.ask`. */
export async function partitionCounts(
  coordinator: Coordinator,
  names: readonly string[],
): Promise<Map<string, number>> {
  const { topics } = await coordinator.ask(Metadata, {
    topics: names.map((name) => ({ name })),
    allowAutoTopicCreation: false,
  });
  return new Map(topics.map(({ name, partitions }) => [name ?? "", partitions.length]));
}
