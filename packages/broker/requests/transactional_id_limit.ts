// Limits the transactional ids of a broker, so that a flood of them cannot fill its heap. Each
// coordinator gets an equal share of the limit, since a hash spreads the ids evenly. Only a new id
// is ever rejected: a coordinator loads all that its log has, and evicts none.

import { topicNamed } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import { TRANSACTIONS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import { RESERVE_FACTOR } from "../partitions/serving/producer_limit.ts";
import type { ProducerAndEpoch } from "../transactions/commands.ts";
import { CHARACTERS_PER_WEIGHT, weightOf } from "../transactions/state.ts";
import { type Client, ClientCounts } from "./client_counts.ts";
import type { Services } from "./services.ts";

export type LimitServices = Pick<Services, "nodeId" | "image" | "config" | "bounds" | "heapBytes">;

const KEY = "odradek.transactional.ids.max";
/** Leaves most of the heap to producer states, which the same flood creates. */
const HEAP_BYTES_PER_ID = 2048;
const DEFAULT_MAX = 10_000_000;

export class TransactionalIdLimit {
  readonly #services: LimitServices;
  readonly #counts = new ClientCounts();

  constructor(services: LimitServices) {
    this.#services = services;
  }

  /** Calls `init` with the client's `InitProducerIdCommand.idsMax`, and logs a rejection. */
  async admit(
    client: Client,
    transactionalId: string,
    init: (idsMax: number) => Promise<ProducerAndEpoch>,
  ): Promise<ProducerAndEpoch> {
    const { nodeId, image, config, bounds, heapBytes } = this.#services;
    const max = limitOf(config, heapBytes);
    const allowed = this.#counts.isFlooding(client, max) ? max : max * RESERVE_FACTOR;
    const partitions = topicNamed(image(), TRANSACTIONS_TOPIC.name)?.partitions ?? [];
    const coordinators = partitions.filter(({ leader }) => leader === nodeId).length;
    const share = Math.ceil(allowed / Math.max(1, coordinators));
    try {
      const producer = await init(share);
      if (producer.epoch === 0) this.#counts.add(client, weightOf(transactionalId));
      return producer;
    } catch (error) {
      if (error instanceof Refusal && error.error === "POLICY_VIOLATION") {
        const detail =
          `${KEY} (${max}) is reached: its coordinator's share is ${share} ids, and an id counts ` +
          `once per ${CHARACTERS_PER_WEIGHT} characters. Reuse transactional ids, lower ` +
          "transactional.id.expiration.ms, or raise the limit";
        bounds.met(KEY, ...this.#counts.rejection(client, "transactional id", detail));
      }
      throw error;
    }
  }
}

function limitOf(config: ResolvedConfig, heapBytes = Number.POSITIVE_INFINITY): number {
  return config.value(KEY) ?? Math.min(DEFAULT_MAX, Math.floor(heapBytes / HEAP_BYTES_PER_ID));
}
