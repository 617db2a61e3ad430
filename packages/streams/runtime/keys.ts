// Samples the keys of stateful tasks, and reports those that are placed or serialized unexpectedly.

import type { ConsumerRecord } from "@odradek/client";
import { KeyFormats } from "../engine/key_formats.ts";
import { STRAY_SHARE_MAX } from "../engine/partitioners.ts";
import type { PlannedInput, PlannedSubtopology } from "../engine/plan.ts";
import type { TaskSpec } from "../group/topics.ts";
import { toBytes } from "../storage/row.ts";
import type { LocalStore } from "./local_state.ts";
import type { InstanceContext } from "./options.ts";

const STORED_SAMPLES = 20;

interface KeyStatistics {
  readonly formats: KeyFormats;
  sampled: number;
  misplaced: number;
}

export class KeySampler {
  readonly #context: InstanceContext;
  readonly #statistics = new Map<PlannedSubtopology, KeyStatistics>();

  constructor(context: InstanceContext) {
    this.#context = context;
  }

  /** Whether the producers seem to use a partitioner that the topology does not declare. */
  isForeign(subtopology: PlannedSubtopology): boolean {
    const { sampled, misplaced } = this.#of(subtopology);
    return misplaced > sampled * STRAY_SHARE_MAX;
  }

  sampleStores(spec: TaskSpec, stores: readonly LocalStore[]): void {
    for (const { store, topic } of stores) {
      // The rows that belong to no key have an empty one.
      const keys = store.someKeys(STORED_SAMPLES).filter((key) => key !== "");
      for (const key of keys) this.#place(spec, topic, toBytes(key));
    }
  }

  async sampleRecord(spec: TaskSpec, { topic, key, headers }: ConsumerRecord): Promise<void> {
    const { plan, events } = this.#context;
    if (!spec.isStateful || key === null) return;
    this.#place(spec, topic, key);
    const input = plan.inputs.get(topic) as PlannedInput;
    let decoded: unknown;
    try {
      decoded = await input.topic.key.decode(Buffer.from(key), { topic, isKey: true, headers });
    } catch {
      // The record's step reports the error.
      return;
    }
    const conflict = this.#of(spec.definition).formats.observe(input, key, decoded);
    if (conflict !== undefined) events.warn("ODRADEK_KEY_MISMATCH", conflict);
  }

  #place({ definition, partition }: TaskSpec, topic: string, key: Uint8Array): void {
    const { layout, events } = this.#context;
    const statistics = this.#of(definition);
    const expected = definition.partitioner(key, layout.topics.get(topic)?.partitions ?? 1);
    statistics.sampled++;
    if (expected === partition || ++statistics.misplaced > 1) return;
    const message =
      `A key of ${topic}-${partition} hashes to partition ${expected}, so joins and queries may ` +
      "miss it. Declare the producer's partitioner in the option partitioners of topology(). " +
      "Do not change the producer: its keys would lose their state";
    events.warn("ODRADEK_MISPARTITIONED", message);
  }

  #of(subtopology: PlannedSubtopology): KeyStatistics {
    if (!this.#statistics.has(subtopology)) {
      this.#statistics.set(subtopology, { formats: new KeyFormats(), sampled: 0, misplaced: 0 });
    }
    return this.#statistics.get(subtopology) as KeyStatistics;
  }
}
