// dead-letters show: dead letters whole, as `consume` prints records.

import { DEAD_LETTER_HEADERS } from "@odradek/client";
import { formatterNamed, printRecord } from "../console/formatters.ts";
import { hasRegistry } from "../schemas/registry_flags.ts";
import { choiceOf } from "./choice.ts";
import type { DeadLettersContext } from "./context.ts";
import { storedLetters, stretchesOf } from "@odradek/operations/dead_letters/stored_letters";

const SHOWN = ["timestamp", "partition", "offset", "headers", "key", "value"];

export async function showLetters(context: DeadLettersContext): Promise<void> {
  const { cluster, flags, terminal, profile } = context;
  const { topic, json = false, maxMessages = Number.POSITIVE_INFINITY } = flags;
  const { keyDeserializer, valueDeserializer, formatterProperty = [] } = flags;
  const properties = new Map([
    ...SHOWN.map((part): [string, string] => [`print.${part}`, "true"]),
    ...formatterProperty,
  ]);
  if (keyDeserializer !== undefined) properties.set("key.deserializer", keyDeserializer);
  if (valueDeserializer !== undefined) properties.set("value.deserializer", valueDeserializer);
  const format = formatterNamed(json ? "json" : "line", properties);
  const printing = { formatter: format, isLenient: false, terminal };
  const decode = hasRegistry(flags)
    ? await (await import("../schemas/decoding.ts")).letterDecoder(flags, {
        properties,
        terminal,
        profile,
      })
    : undefined;
  const isChosen = choiceOf(flags);
  const stretches = await stretchesOf(cluster, topic);
  let left = maxMessages;
  if (left <= 0) return;
  for await (const letter of storedLetters(cluster, stretches)) {
    if (!isChosen(letter)) continue;
    // A stack trace has many lines, and the text format has one line per record.
    const { record } = letter;
    const headers = record.headers.filter(({ key }) => json || key !== DEAD_LETTER_HEADERS.stack);
    printRecord({ ...record, ...(await decode?.(letter)), headers }, printing);
    if (--left <= 0) return;
  }
}
