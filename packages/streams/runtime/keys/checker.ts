// Stops an instance whose stateful tasks would miss keys, by their partition or their bytes.

import { within } from "@odradek/base/async/deadline";
import { type ConsumerRecord, Fault } from "@odradek/client";
import { isPromise } from "@odradek/client/internal";
import { KeyFormats } from "../../engine/key_formats.ts";
import { byCrc32, type PartitionFunction, STRAY_SHARE_MAX } from "../../engine/partitioners.ts";
import type { PlannedInput, PlannedSubtopology } from "../../engine/plan.ts";
import type { TaskSpec } from "../../group/topics.ts";
import { toBytes } from "../../storage/row.ts";
import { type KeyedRecord, KeySurvey } from "./survey.ts";
import type { LocalStore } from "../local_state.ts";
import type { InstanceContext } from "../options.ts";

const STORED_SAMPLES = 20;
/** A serde may wait for its schema registry. */
const DECODE_MS_MAX = 5000;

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
  /** One for each external input, if there are several inputs. */
  surveys?: readonly KeySurvey[];
  /** The surveyed records that are checked. */
  readonly compared: WeakSet<KeyedRecord>;
  /** The end of the last comparison. Each waits for the previous one. */
  comparing: Promise<unknown>;
}

interface RetryOptions {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

export class KeyChecker {
  readonly #context: KeyCheckerContext;
  readonly #statistics = new Map<PlannedSubtopology, KeyStatistics>();
  #conflict: Fault | undefined;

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
    // The rows that belong to no key have an empty one.
    const stored = stores.flatMap(({ store }) => store.someKeys(STORED_SAMPLES));
    const keys = stored.filter((key) => key !== "").map(toBytes);
    this.#keepLikeliest(
      spec,
      keys.map((key) => ({ key, partition: spec.partition })),
    );
    for (const key of keys) this.#sample(spec, key, spec.partition);
  }

  /**
   * Checks samples from all partitions of these tasks' inputs, including those of other instances.
   * A call after a step covers the records that the step could have missed. Throws if the instance
   * has found a conflict, or cannot read the inputs.
   */
  async compareInputs(specs: readonly TaskSpec[], retries: RetryOptions): Promise<void> {
    for (const spec of new Map(specs.map((one) => [one.definition, one])).values()) {
      const statistics = this.#of(spec.definition);
      const comparing = statistics.comparing.then(() => this.#compare(spec, retries));
      statistics.comparing = comparing.catch(() => undefined);
      await comparing;
    }
    if (this.#conflict !== undefined) throw this.#conflict;
  }

  /** Returns false if it has stopped the instance. It runs for each record of an external input. */
  checkPartition(spec: TaskSpec, record: ConsumerRecord): boolean {
    const { key } = record;
    if (!spec.isStateful || key === null) return true;
    const statistics = this.#of(spec.definition);
    const count = this.#partitionCount(spec);
    const places = (one: PartitionFunction): boolean => one(key, count) === record.partition;
    if (count === 1 || statistics.candidates.every(places)) return true;
    const left = statistics.candidates.filter(places);
    if (left.length > 0) statistics.candidates = left;
    else this.#stop(this.#misplacedKey(spec, record));
    return left.length > 0;
  }

  /** Checks the format of a key. The record's own step reports an error of the serde. */
  async sampleRecord(spec: TaskSpec, record: ConsumerRecord): Promise<void> {
    const { topic, key, headers } = record;
    const { plan } = this.#context;
    if (!spec.isStateful || key === null) return;
    this.#sample(spec, key, record.partition);
    const input = plan.inputs.get(topic) as PlannedInput;
    let decoded: unknown;
    try {
      decoded = input.topic.key.decode(Buffer.from(key), { topic, isKey: true, headers });
      if (isPromise(decoded)) decoded = await decoded;
    } catch {
      return;
    }
    const conflict = this.#of(spec.definition).formats.observe(input, record, decoded);
    if (conflict !== undefined) this.#stop(conflict);
  }

  async #compare(spec: TaskSpec, retries: RetryOptions): Promise<void> {
    const { cluster } = this.#context;
    const statistics = this.#of(spec.definition);
    const surveys = (statistics.surveys ??= this.#surveysOf(spec));
    for (const survey of surveys.filter(({ isComplete }) => !isComplete)) {
      await cluster.persist(() => survey.advance(retries.signal), retries);
    }
    const added = surveys
      .flatMap(({ pending }) => pending)
      .filter((one) => !statistics.compared.has(one));
    if (added.length === 0) return;
    // The state is where the processed records were. Otherwise the majority decides.
    const processed = surveys.flatMap((survey) => survey.processed);
    for (const records of [processed, added]) this.#keepLikeliest(spec, records);
    for (const record of added) {
      if (this.#conflict !== undefined || !this.checkPartition(spec, record)) return;
      statistics.compared.add(record);
    }
    const formats = added.map((record) => this.sampleRecord(spec, record));
    await within(cluster.clock, DECODE_MS_MAX, Promise.all(formats));
  }

  #surveysOf(spec: TaskSpec): KeySurvey[] {
    const count = this.#partitionCount(spec);
    if (!spec.isStateful || spec.inputs.length === 1 || count === 1) return [];
    return spec.inputs
      .filter(({ topic }) => this.#context.plan.externalInputs.includes(topic))
      .map(({ topic }) => new KeySurvey(this.#context, topic, count));
  }

  /** Keeps the candidates that explain the most keys. */
  #keepLikeliest(spec: TaskSpec, keys: readonly Pick<KeyedRecord, "key" | "partition">[]): void {
    const statistics = this.#of(spec.definition);
    const count = this.#partitionCount(spec);
    const matches = statistics.candidates.map(
      (one) => keys.filter(({ key, partition }) => one(key, count) === partition).length,
    );
    const most = Math.max(...matches);
    statistics.candidates = statistics.candidates.filter((_, i) => matches[i] === most);
  }

  #stop(conflict: Fault): void {
    this.#conflict ??= conflict;
    this.#context.abandon(conflict);
  }

  /** A repartition with its input's name inherits that input's partitioner and table. */
  #misplacedKey(spec: TaskSpec, { topic, partition, offset }: ConsumerRecord): Fault {
    const { candidates } = this.#of(spec.definition);
    const { inputs, partitioner } = spec.definition;
    const names = inputs.map((one) => JSON.stringify(one.topic.name));
    const isUndeclared = partitioner !== byCrc32 && candidates[0] === byCrc32;
    const declaration = names.map((name) => `${name}: "crc32"`).join(", ");
    const message =
      `The key of ${topic}-${partition} at offset ${offset} is not partitioned like the others ` +
      `of ${names.join(" and ")}, so it would miss its state or its join partner. To process it ` +
      `correctly and keep the state, declare routed = repartition("${topic}", ` +
      `{ partitions: ${this.#partitionCount(spec)}, key, value }) with the topic's serdes, add ` +
      ".on(input, {}, (record, { send }) => send(routed, record)), and use routed wherever the " +
      "topology used that input. " +
      (isUndeclared ? `Also pass { partitioners: { ${declaration} } } to topology(). ` : "") +
      "If all producers use one custom partitioner, declare that in partitioners instead";
    return new Fault("configuration", message);
  }

  #sample(spec: TaskSpec, key: Uint8Array, partition: number): void {
    const statistics = this.#of(spec.definition);
    const expected = spec.definition.partitioner(key, this.#partitionCount(spec));
    statistics.sampled++;
    if (expected !== partition) statistics.misplaced++;
  }

  #partitionCount({ inputs }: TaskSpec): number {
    return this.#context.layout.topics.get(inputs[0]?.topic ?? "")?.partitions ?? 1;
  }

  #of(subtopology: PlannedSubtopology): KeyStatistics {
    return this.#statistics.getOrInsertComputed(subtopology, newStatistics);
  }
}

function newStatistics({ possiblePartitioners }: PlannedSubtopology): KeyStatistics {
  return {
    formats: new KeyFormats(),
    candidates: possiblePartitioners,
    sampled: 0,
    misplaced: 0,
    compared: new WeakSet(),
    comparing: Promise.resolve(),
  };
}
