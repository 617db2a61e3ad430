// The topics that are there when a broker has started. Those of groups and transactions are not
// among them: the first request for a coordinator waits the few milliseconds until it is there.

import { type Clock, Fault, type Socket } from "@odradek/base";
import { Peer } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import type { TestTopic } from "./broker_options.ts";

const TIMEOUT_MS = 30_000;
const CREATE_VERSION = 7;

/** Throws Fault "configuration" for a topic that cannot be created. */
export async function makeTopics(
  topics: readonly (string | TestTopic)[],
  { socket, clock }: { readonly socket: Socket; readonly clock: Clock },
): Promise<void> {
  const wanted = topics.map((topic) => (typeof topic === "string" ? { name: topic } : topic));
  const body = {
    topics: wanted.map(({ name, partitions = -1, configs = {} }: TestTopic) => ({
      name,
      numPartitions: partitions,
      replicationFactor: -1,
      assignments: [],
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value: `${value}` })),
    })),
    timeoutMs: TIMEOUT_MS,
  };
  const request = { version: CREATE_VERSION, body };
  const peer = new Peer(socket, { clock, clientId: "test" });
  const answer = await peer.ask(CreateTopics, request, { timeoutMs: TIMEOUT_MS });
  peer.close();
  for (const { name, errorCode, errorMessage } of answer.topics) {
    if (errorCode === 0) continue;
    const why = errorMessage ?? errorName(errorCode);
    throw new Fault("configuration", `Cannot create topic "${name}": ${why}`);
  }
}
