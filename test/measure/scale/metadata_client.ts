// A worker thread that requests Metadata for all topics. Decoding a million partitions takes
// seconds, in which the main thread would send no heartbeats for the fake brokers.

import { workerData } from "node:worker_threads";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { openLink } from "./quorum.ts";

const { address, times, topics }: { address: string; times: number; topics: number } = workerData;
const link = await openLink(address);
for (let i = 0; i < times; i++) {
  const { length } = (await link.ask(Metadata, { topics: null })).topics;
  if (length < topics) throw new Error(`Metadata lists only ${length} topics`);
}
link.close();
