// Stops an instance whose stateful tasks would miss keys, by their partition or their bytes.

import { type ConsumerRecord, Fault } from "@odradek/client";
import { isPromise } from "@odradek/client/internal";
import { KeyFormats } from "../engine/key_formats.ts";
import { type PartitionFunction, STRAY_SHARE_MAX } from "../engine/partitioners.ts";
import type { PlannedInput, PlannedSubtopology } from "../engine/plan.ts";
import type { TaskSpec } from "../group/topics.ts";
import { toBytes } from "../storage/row.ts";
import type { LocalStore } from "./local_state.ts";
import type { InstanceContext } from "./options.ts";

const STORED_SAMPLES = 20;

export interface KeyCheckerContext extends InstanceContext {
  /** Stops the instance without another commit. */
  readonly abandon: (error: Fault) => void;
}

interface KeyStatistics {
  readonly formats: KeyFormats;
  /** The partitioners that explain all keys so far. Any one of them keeps equal keys together. */
  candidates: readonly PartitionFunction[];
  sampled: number;
  /** The sampled keys that a query would look for in another partition. */
  misplaced: number;
}

export class KeyChecker {
  readonly #context: KeyCheckerContext;
  readonly #statistics = new Map<PlannedSubtopology, KeyStatistics>();

  constructor(context: KeyCheckerContext) {
    this.#context = context;
  }

  /** Whether the producers seem to use a partitioner that the topology does not declare. */
  isForeign(subtopology: PlannedSubtopology): boolean {
    const { candidates, sampled, misplaced } = this.#of(subtopology);
    return candidates.length === 0 || misplaced > sampled * STRAY_SHARE_MAX;
  }

  /** A stray key in a store stops nothing, because no change of the topology would remove it. */
  sampleStores(spec: TaskSpec, stores: readonly LocalStore[]): void {
    const statistics = this.#of(spec.definition);
    // The rows that belong to no key have an empty one.
    const stored = stores.flatMap(({ store }) => store.someKeys(STORED_SAMPLES));
    const keys = stored.filter((key) => key !== "").map(toBytes);
    const count = this.#partitionCount(spec);
    const matches = statistics.candidates.map(
      (one) => keys.filter((key) => one(key, count) === spec.partition).length,
    );
    const most = Math.max(...matches);
    statistics.candidates = statistics.candidates.filter((_, i) => matches[i] === most);
    for (const key of keys) this.#sample(spec, key);
  }

  /** Returns false if it has stopped the instance. It runs for each record of an external input. */
  checkPartition(spec: TaskSpec, record: ConsumerRecord): boolean {
    const { key } = record;
    if (!spec.isStateful || key === null) return true;
    const statistics = this.#of(spec.definition);
    const count = this.#partitionCount(spec);
    const places = (one: PartitionFunction): boolean => one(key, count) === spec.partition;
    if (count === 1 || statistics.candidates.every(places)) return true;
    const left = statistics.candidates.filter(places);
    if (left.length > 0) statistics.candidates = left;
    else this.#context.abandon(misplacedKey(spec, record, count));
    return left.length > 0;
  }

  /** Checks the format of a key. The record's own step reports an error of the serde. */
  async sampleRecord(spec: TaskSpec, record: ConsumerRecord): Promise<void> {
    const { topic, key, headers } = record;
    const { plan, abandon } = this.#context;
    if (!spec.isStateful || key === null) return;
    this.#sample(spec, key);
    const input = plan.inputs.get(topic) as PlannedInput;
    let decoded: unknown;
    try {
      decoded = input.topic.key.decode(Buffer.from(key), { topic, isKey: true, headers });
      if (isPromise(decoded)) decoded = await decoded;
    } catch {
      return;
    }
    const conflict = this.#of(spec.definition).formats.observe(input, record, decoded);
    if (conflict !== undefined) abandon(conflict);
  }

  #sample(spec: TaskSpec, key: Uint8Array): void {
    const statistics = this.#of(spec.definition);
    const expected = spec.definition.partitioner(key, this.#partitionCount(spec));
    statistics.sampled++;
    if (expected !== spec.partition) statistics.misplaced++;
  }

  #partitionCount({ inputs }: TaskSpec): number {
    return this.#context.layout.topics.get(inputs[0]?.topic ?? "")?.partitions ?? 1;
  }

  #of(subtopology: PlannedSubtopology): KeyStatistics {
    return this.#statistics.getOrInsertComputed(subtopology, newStatistics);
  }
}

function newStatistics({ possiblePartitioners }: PlannedSubtopology): KeyStatistics {
  return { formats: new KeyFormats(), candidates: possiblePartitioners, sampled: 0, misplaced: 0 };
}

function misplacedKey(spec: TaskSpec, record: ConsumerRecord, count: number): Fault {
  const { topic, partition, offset } = record;
  const inputs = spec.inputs.map((one) => `"${one.topic}"`).join(" and ");
  const message =
    `The key of ${topic}-${partition} at offset ${offset} is not partitioned like the others of ` +
    `${inputs}, so it would miss its state or its join partner. If all producers partition ` +
    "alike, declare that in the option partitioners of topology(). Otherwise read the topic that " +
    `differs through a repartition() of ${count} partitions`;
  return new Fault("configuration", message);
}
