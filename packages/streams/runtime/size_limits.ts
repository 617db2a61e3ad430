// Fails a step whose output or state exceeds a topic's `max.message.bytes`. Without this check, or
// without the permission to describe the topic, only aborted transactions can find that step.

import { Rejected } from "@odradek/client";
import {
  batchBytesOf,
  type SizedRecord,
  sizeOf,
  type StagedOutput,
} from "@odradek/client/internal";
import { encodeChange, NEVER } from "../storage/row.ts";
import type { TaskWork } from "./active_task.ts";
import type { InstanceContext } from "./options.ts";

/** Smaller records are not checked. */
const LARGE_BYTES = 8192;
const LIMIT_AGE_MS_MAX = 300_000;
/** A limit that rejects a record must be recent, because an operator may just have raised it. */
const REJECTING_AGE_MS_MAX = 1000;

type LargeRecord = SizedRecord & { readonly topic: string };

export class SizeLimits {
  readonly #context: InstanceContext;
  readonly #limits = new Map<string, { readonly atMs: number; readonly bytes: Promise<number> }>();

  constructor(context: InstanceContext) {
    this.#context = context;
  }

  /** Returns the outputs, as a promise only if a record is large. Rejects with Rejected. */
  check(
    { task, step }: TaskWork,
    outputs: StagedOutput[],
  ): StagedOutput[] | Promise<StagedOutput[]> {
    let large: LargeRecord[] | undefined;
    for (const output of outputs) if (sizeOf(output) > LARGE_BYTES) (large ??= []).push(output);
    for (const { store, cell, after } of step?.writes ?? []) {
      if (cell.key.length + (after?.value.length ?? 0) <= LARGE_BYTES || after !== cell.entry)
        continue;
      for (const [operator, own] of task.stores) {
        if (own !== store) continue;
        const { key = null, value = null } = encodeChange(cell, 0);
        (large ??= []).push({
          topic: this.#context.plan.changelogOf(operator),
          key,
          value,
          headers: [],
        });
      }
    }
    return large
      ? Promise.all(large.map((one) => this.#checkRecord(one))).then(() => outputs)
      : outputs;
  }

  async #checkRecord(record: LargeRecord): Promise<void> {
    const { topic } = record;
    if (batchBytesOf(record) <= (await this.#limitOf(topic, LIMIT_AGE_MS_MAX))) return;
    const bytes = batchBytesOf(record, this.#context.settings.producer.compression);
    const limit = await this.#limitOf(topic, REJECTING_AGE_MS_MAX);
    if (bytes <= limit) return;
    const what = `A record of ${bytes} bytes is too large for topic "${topic}"`;
    throw new Rejected(`${what}. Split the value, or raise max.message.bytes (${limit})`);
  }

  #limitOf(topic: string, ageMsMax: number): Promise<number> {
    const atMs = this.#context.cluster.clock.monotonic();
    const known = this.#limits.get(topic);
    if (known !== undefined && atMs - known.atMs <= ageMsMax) return known.bytes;
    // The transaction reports an outage, and the brokers enforce the limit.
    const bytes = this.#describe(topic).catch(() => NEVER);
    this.#limits.set(topic, { atMs, bytes });
    return bytes;
  }

  async #describe(name: string): Promise<number> {
    const found = await this.#context.cluster.admin.describeConfigs([{ type: "topic", name }]);
    const [configs] = found.values();
    if (configs instanceof Error) return NEVER;
    return Number(configs?.find((entry) => entry.name === "max.message.bytes")?.value ?? NEVER);
  }
}
