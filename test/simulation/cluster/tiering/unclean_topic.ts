// A tiered topic that permits unclean elections. It may lose acknowledged records, but none that
// are uploaded: a new leader must continue the store's log, and never reuse its offsets.

import { type NodeId, type Random, sleep } from "@odradek/base";
import { type Cluster, Consumer, Producer } from "@odradek/client";
import type { PartitionImage } from "@odradek/metadata";
import { checkRead, textOf } from "../../checkers/tiering/tiered_reads.ts";
import { between, oneOf } from "../../workload/chances.ts";
import type { Node } from "../outages/outage.ts";
import { idOf, NODES, rackOf } from "../properties.ts";
import { clusterOf } from "../surroundings.ts";
import { create, reassign, succeeds, type TieringContext } from "./context.ts";
import { tieredConfigs, UNCLEAN_TOPIC } from "./settings.ts";
import { isolate } from "./takeovers.ts";

const CONFIGS = { "unclean.leader.election.enable": "true", "min.insync.replicas": "1" };
const POLL_MS = 200;
const STEP_MS_MAX = 20_000;

export class UncleanTopic {
  readonly #context: TieringContext;
  readonly #random: Random;
  readonly #cluster: Cluster;
  #written = 0;

  constructor(context: TieringContext) {
    this.#context = context;
    this.#random = context.world.chance();
    this.#cluster = clusterOf(context.world, UNCLEAN_TOPIC, 2000);
    context.manifests.watch(UNCLEAN_TOPIC, { firstRetained: () => 0 });
  }

  async create(): Promise<void> {
    await create(this.#context, UNCLEAN_TOPIC, { ...tieredConfigs(this.#random), ...CONFIGS });
    await this.#write();
  }

  /** The quorum needs two nodes, so the partition has only two replicas meanwhile. */
  async electUncleanly(): Promise<void> {
    const { machines, faults, coverage } = this.#context;
    const leader = machines.find(({ name }) => idOf(name) === this.#state?.leader);
    if (leader === undefined) return;
    const others = machines.filter((one) => one !== leader);
    const stale = oneOf(this.#random, others);
    const staleId = idOf(stale.name) as NodeId;
    await reassign(this.#context, UNCLEAN_TOPIC, [idOf(leader.name), staleId]);
    const isElected =
      (await this.#writeWithout(stale, ({ isr }) => !isr.includes(staleId))) &&
      (await this.#writeWithout(leader, (state) => state.leader === staleId));
    if (isElected) coverage.count("unclean elections");
    faults.repairLinks();
    await reassign(this.#context, UNCLEAN_TOPIC, NODES);
  }

  /** Each replica must serve the uploaded records, whether from its disk or from the store. */
  async finish(): Promise<void> {
    const { world, manifests } = this.#context;
    const uploaded = manifests.recordsOf(`${UNCLEAN_TOPIC}-0`);
    for (const rack of NODES.map(rackOf)) {
      const all = { topic: UNCLEAN_TOPIC, offset: 0, until: "end", rack } as const;
      const read = new Map<number, string>();
      for await (const record of new Consumer(this.#cluster).consume(all)) {
        read.set(record.offset, textOf(record));
      }
      checkRead(world, { name: UNCLEAN_TOPIC, read }, uploaded);
    }
  }

  get #state(): PartitionImage | undefined {
    const { topics } = this.#context.manifests.image;
    return [...topics.values()].find(({ name }) => name === UNCLEAN_TOPIC)?.partitions[0];
  }

  /** Isolates a node, and writes once the partition has reacted. Returns whether it has. */
  async #writeWithout(node: Node, hasReacted: (state: PartitionImage) => boolean) {
    const { faults } = this.#context;
    if (!(await faults.rest(0))) return false;
    isolate(this.#context, node);
    for (let ms = 0; !hasReacted(this.#state as PartitionImage); ms += POLL_MS) {
      if (ms > STEP_MS_MAX || !(await faults.rest(POLL_MS))) return false;
    }
    await this.#write();
    return true;
  }

  async #write(): Promise<void> {
    const producer = new Producer(this.#cluster, { deliveryTimeoutMs: 6000, idempotent: false });
    for (let left = between(this.#random, 3, 12); left > 0; left--) {
      const value = `${this.#written++}`.padEnd(500);
      const sending = producer.send({ topic: UNCLEAN_TOPIC, partition: 0, value });
      if (!(await succeeds(this.#context, sending))) break;
      await sleep(this.#context.world.clock, this.#random.below(800));
    }
    await producer.close();
  }
}
