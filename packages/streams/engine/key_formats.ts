// Finds equal keys with different bytes, which neither join nor share state. It looks at samples of
// the records, because two serdes may write the same bytes, and producers may use others.

import { inspect } from "node:util";
import { type ConsumerRecord, Fault, headerBytes } from "@odradek/client";
import { isJson } from "../operators/structured.ts";
import { toBinary } from "../storage/row.ts";
import type { PlannedInput } from "./plan.ts";

const TRAITS_MAX = 1000;
const KEY_BYTES_MAX = 1000;
/** A key with this header has no prefix, although its first byte may be 0. */
const SCHEMA_ID_HEADER = "__key_schema_id";
const COMPLETE = { sorted: true, depth: null, maxArrayLength: null };

/** The keys that one subtopology has seen. */
export class KeyFormats {
  readonly #seen = new Map<string, { readonly topic: string; readonly form: string }>();

  /** Returns the error that must stop the application, if the key conflicts with an earlier one. */
  observe({ name, topic }: PlannedInput, raw: ConsumerRecord, key: unknown): Fault | undefined {
    if (raw.key === null || raw.key.length > KEY_BYTES_MAX) return undefined;
    const mayHavePrefix = topic.key.ready !== undefined && !headerBytes(raw, SCHEMA_ID_HEADER);
    for (const [trait, form] of traitsOf(Buffer.from(raw.key), key, mayHavePrefix)) {
      const first = this.#seen.get(trait) ?? { topic: name, form };
      if (this.#seen.size < TRAITS_MAX) this.#seen.set(trait, first);
      if (first.form === form) continue;
      // One JSON serde writes numbers as plain text, and strings with quotes.
      if (first.topic === name && form.startsWith("as ") && trait === "format") continue;
      // Keys may be personal data.
      const what = trait.startsWith("key ")
        ? `Equal keys have different bytes in "${first.topic}" and "${name}"`
        : `"${first.topic}" has keys ${first.form}, but "${name}" has keys ${form}`;
      const remedy = "Use one key format, or send the records through a repartition() that has it";
      return new Fault("configuration", `${what}, so they neither join nor share state. ${remedy}`);
    }
    return undefined;
  }
}

/** Each trait must have one form in all keys. */
function* traitsOf(
  bytes: Buffer,
  key: unknown,
  mayHavePrefix: boolean,
): Generator<[trait: string, form: string]> {
  if (ArrayBuffer.isView(key)) return;
  const text = bytes.toString();
  const isObject = typeof key === "object";
  if (mayHavePrefix && bytes.length >= 5 && bytes[0] === 0) {
    yield ["format", `with schema id ${bytes.readInt32BE(1)}`];
  } else if (!isObject && text === String(key)) {
    yield ["format", "as plain text"];
  } else if (typeof key === "string" && text === JSON.stringify(key)) {
    yield ["format", "as JSON strings"];
  } else if (isObject && text[0] === "{") {
    const order = fieldOrderOf(text);
    yield [`fields ${order.toSorted()}`, `with the field order ${order.join(", ")}`];
  }
  // An instance of a class may differ in fields that `inspect` does not show.
  const isComparable = key !== text && (isJson(key) || typeof key === "bigint");
  if (isComparable) yield [`key ${inspect(key, COMPLETE)}`, toBinary(bytes)];
}

/** Empty if the text is not JSON. */
function fieldOrderOf(text: string): string[] {
  try {
    return Object.keys(JSON.parse(text));
  } catch {
    return [];
  }
}
