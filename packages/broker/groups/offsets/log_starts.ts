// Gets the log start offsets of topics from their leaders, for the expiry of committed offsets.

import { Fault, nodeId, safeInteger } from "@odradek/base";
import { type TopicImage, topicNamed } from "@odradek/metadata";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import type { DriverServices } from "../../coordinators/driver.ts";

/** By partition. A partition whose leader has not responded is absent. */
export type TopicStarts = ReadonlyMap<number, number>;
/** By topic id. */
export type LogStarts = ReadonlyMap<string, TopicStarts>;

export type LogStartServices = Pick<
  DriverServices,
  "clock" | "config" | "image" | "links" | "lines"
>;

const VERSION = 6;
const EARLIEST = -2n;
const NO_LEADER = -1;
/** The groups of one check share a lookup. An outdated start only delays an expiry. */
const CACHE_MS = 10_000;

export class LogStartLookups {
  readonly #services: LogStartServices;
  readonly #lookups = new Map<string, Promise<TopicStarts>>();

  constructor(services: LogStartServices) {
    this.#services = services;
  }

  async startsOf(names: readonly string[]): Promise<LogStarts> {
    const image = this.#services.image();
    const starts = new Map<string, TopicStarts>();
    for (const topic of names.flatMap((name) => topicNamed(image, name) ?? [])) {
      const lookup = this.#lookups.getOrInsertComputed(topic.id, () => this.#lookUp(topic));
      starts.set(topic.id, await lookup);
    }
    return starts;
  }

  async #lookUp({ id, name, partitions: all }: TopicImage): Promise<TopicStarts> {
    const { clock, config, links, lines } = this.#services;
    const starts = new Map<number, number>();
    const requests = [...Map.groupBy(all, ({ leader }) => leader)].map(async ([leader, led]) => {
      if (leader === NO_LEADER) return;
      const partitions = led.map(({ partition: partitionIndex, leaderEpoch }) => {
        return { partitionIndex, currentLeaderEpoch: leaderEpoch, timestamp: EARLIEST };
      });
      // As a replica, this broker needs no permission on the topic.
      const body = { replicaId: config().value("node.id") ?? 0, topics: [{ name, partitions }] };
      try {
        const request = { version: VERSION, body, timeoutMs: 0 };
        const { topics } = await links.ask(nodeId(leader), ListOffsets, request);
        for (const { partitionIndex, errorCode, offset } of topics[0]?.partitions ?? []) {
          if (errorCode === 0) starts.set(partitionIndex, safeInteger(offset));
        }
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        const text = `Postponing the expiry of committed offsets: ${error.message}`;
        lines?.write(`log starts of ${leader}`, { level: "info", fields: {}, text });
      }
    });
    await Promise.all(requests).finally(() => {
      clock.schedule(CACHE_MS, () => this.#lookups.delete(id));
    });
    return starts;
  }
}
