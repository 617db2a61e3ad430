// A member of a group that reads by `batches`, and commits each batch when it is done.

import { BrokerRefused, text, topic } from "@odradek/client";
import { patiently } from "./connection.ts";
import type { PlacedOffset } from "../../history/events.ts";
import { type Client, type ClientOptions, GROUPS, LETTERS } from "./workload.ts";

export class Reader implements Client {
  readonly #options: ClientOptions;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#running = this.#run().catch((error) => options.failed("batches", error));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { name: process, addresses, history } = this.#options;
    const group = GROUPS.batches;
    await using cluster = patiently(addresses);
    await using consumer = cluster.consumer(group, { autoCommitMs: false });
    const letters = topic(LETTERS.name, { value: text });
    const { signal } = this.#stopping;
    for await (const batch of consumer.batches(letters, { signal })) {
      const { partition, firstOffset: from, nextOffset } = batch;
      const place = { topic: LETTERS.name, partition };
      const records = Array.from(batch, ({ offset, value }) => [offset, (value ?? "").trimEnd()]);
      history.add({
        ...{ type: "ok", process, op: "fetch", group, ...place, from },
        records: records as [number, string][],
      });
      const offsets: PlacedOffset[] = [[LETTERS.name, partition, nextOffset]];
      const commit = { process, op: "commit", group, offsets } as const;
      history.add({ ...commit, type: "invoke" });
      try {
        await consumer.commit([{ ...place, offset: nextOffset }]);
        history.add({ ...commit, type: "ok" });
      } catch (error) {
        // A rebalance is in progress: the partition's next owner reads the batch again.
        if (!(error instanceof BrokerRefused)) throw error;
        history.add({ ...commit, type: "info" });
      }
    }
  }
}
