// Rejects misspelled fields of a record. Other fields are allowed, because consumed records and
// domain objects have them.

import { Fault } from "@odradek/base";
import { similarName } from "../../options/similar_name.ts";

const FIELDS = ["key", "value", "headers", "partition", "timestamp", "delayMs", "deliverAt"];
const CACHE_SIZE_MAX = 1000;

/** The field that each other name resembles, or null. */
const resemblances = new Map<string, string | null>();

/** Throws Fault "configuration" for a name that resembles an omitted field. Runs per record. */
export function checkRecordFields(record: object): void {
  for (const name in record) {
    if (name === "value" || name === "key" || name === "topic" || name === "headers") continue;
    const field = resembledField(name);
    if (field === null || field in record) continue;
    throw new Fault("configuration", `Unknown field "${name}" of a record: use ${field}`);
  }
}

function resembledField(name: string): string | null {
  let field = resemblances.get(name);
  if (field !== undefined) return field;
  field = similarName(name, FIELDS) ?? null;
  if (resemblances.size < CACHE_SIZE_MAX) resemblances.set(name, field);
  return field;
}
