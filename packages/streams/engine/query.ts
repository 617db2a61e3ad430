// Reads the committed state of one declaration, by key or as a scan.

import { Fault } from "@odradek/client";
import { checkOptions, wrongArgument } from "@odradek/client/internal";
import { type Binary, type StateRow, toBinary, toBytes } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import { keyInputOf, type PlannedSubtopology, type ExecutionPlan } from "./plan.ts";
import { OPERATOR, type Operator, type KeyedState } from "./state.ts";
import { valueContext } from "./state_serdes.ts";

export interface KeyScanOptions {
  /** Selects the keys whose serialized form begins with it. */
  readonly prefix?: string | Uint8Array;
}

export interface ScanEntry<K, Result> {
  readonly key: K;
  /** What a query of the key returns. */
  readonly value: Exclude<Result, undefined>;
}

type Stores = ReadonlyMap<Operator, StorePartition>;

export class StateQuery<K, Result> {
  readonly subtopology: PlannedSubtopology;
  readonly operator: KeyedState<K, unknown, Result>[typeof OPERATOR];
  readonly #plan: ExecutionPlan;

  /** Throws Fault "configuration" for state that the topology does not use. */
  constructor(plan: ExecutionPlan, state: KeyedState<K, unknown, Result>) {
    const operator = state?.[OPERATOR];
    if (operator === undefined)
      throw wrongArgument("state", state, "a declaration, such as store()");
    const subtopology = plan.subtopologies.find(({ operators }) => operators.includes(operator));
    if (subtopology === undefined) {
      const why = `topology "${plan.id}" does not use this declaration`;
      throw new Fault("configuration", `Cannot query "${state.name}": ${why}`);
    }
    this.#plan = plan;
    this.operator = operator;
    this.subtopology = subtopology;
  }

  /** Throws Fault "configuration" for an invalid key. */
  async encodeKey(key: K): Promise<Binary> {
    const { name: topic, topic: serdes } = keyInputOf(this.subtopology);
    const content = await serdes.key.encode(key, { topic, isKey: true, headers: [] });
    if (typeof content === "string" || ArrayBuffer.isView(content)) return toBinary(content);
    throw wrongArgument("key", key, `a key of topic "${topic}"`);
  }

  rowsOf(stores: Stores, key: Binary): StateRow[] {
    return (stores.get(this.operator) as StorePartition).committedRows(key);
  }

  resultOf(rows: readonly StateRow[]): Promise<Result> {
    return this.operator.query(rows, (codec, value) =>
      codec.serde.decode(toBytes(value), valueContext(this.#plan, codec)),
    );
  }

  /** `check` is called before the stores are read again, and throws if they are no longer valid. */
  async *scan(
    stores: Stores,
    options: KeyScanOptions,
    check?: () => void,
  ): AsyncGenerator<ScanEntry<K, Result>> {
    const { prefix = "" } = checkOptions(options, { of: "scan()", known: { prefix: true } });
    if (typeof prefix !== "string" && !ArrayBuffer.isView(prefix)) {
      throw wrongArgument("prefix", prefix, "a string or bytes");
    }
    const { name: topic, topic: serdes } = keyInputOf(this.subtopology);
    check?.();
    for (const stored of (stores.get(this.operator) as StorePartition).keys(toBinary(prefix))) {
      const rows = this.rowsOf(stores, stored);
      if (rows.length === 0) continue;
      const key = await serdes.key.decode(toBytes(stored), { topic, isKey: true, headers: [] });
      yield { key, value: await this.resultOf(rows) } as ScanEntry<K, Result>;
      check?.();
    }
  }
}
