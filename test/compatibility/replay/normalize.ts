// Removes from a response what may differ between two runs or two brokers.

import type { Json, JsonObject } from "@odradek/protocol/schema/json";

export interface RunValues {
  /** The suffix of the run's topics and groups. */
  readonly run: string;
  /** Variable names by the values that were captured in them, such as topic ids. */
  readonly captured: ReadonlyMap<string, string>;
  /** Drops the groups of other scenarios. */
  readonly isOwnOnly: boolean;
}

const IGNORED = /^(throttleTimeMs|errorMessage|\w+ErrorMessage|clusterId)$/;
const ADDRESS = /^(host|clientHost|port)$/;
const UUID = /^[\w-]{22}$/;
const ZERO_UUID = "A".repeat(22);
/** Arrays whose order is part of the protocol. */
const ORDERED = /^(records|acquiredRecords|stateBatches)$/;
/** The fields by which other arrays are sorted. */
const IDENTITY = ["groupId", "memberId", "name", "topicName", "topicId", "partitionIndex"];

/** Zero, false and empty values are omitted, so that recordings stay small. Null is kept. */
export function normalize(value: Json, values: RunValues, name = ""): Json {
  if (ADDRESS.test(name) && ![-1, 0, ""].includes(value as string)) return `<${name}>`;
  if (typeof value === "string") return normalizeString(value, values, name);
  if (value === null || typeof value !== "object") return value;
  if (!Array.isArray(value)) {
    return Object.fromEntries(
      Object.entries(value)
        .filter(([key]) => !IGNORED.test(key))
        .map(([key, field]) => [key, normalize(field, values, key)] as const)
        .filter(([, field]) => !isEmpty(field)),
    );
  }
  const elements = value
    .map((element: Json) => normalize(element, values, name))
    .filter((element) => !values.isOwnOnly || JSON.stringify(element).includes("$run"));
  if (ORDERED.test(name)) return elements;
  return elements.sort((a, b) => sortKey(a).localeCompare(sortKey(b), "en", { numeric: true }));
}

function normalizeString(value: string, { run, captured }: RunValues, name: string): string {
  if (value === ZERO_UUID) return "";
  let text = value.replaceAll(run, "$run");
  for (const [id, variable] of captured) {
    if (UUID.test(id)) text = text.replaceAll(id, `$${variable}`);
  }
  return name === "topicId" && UUID.test(text) ? "<topicId>" : text;
}

function isEmpty(value: Json): boolean {
  return [0, "0", "", false].includes(value as string) || JSON.stringify(value) === "[]";
}

function sortKey(element: Json): string {
  if (element === null || typeof element !== "object") return String(element);
  const fields = element as JsonObject;
  const identity = [...IDENTITY, "partition"].map((field) => fields[field] ?? 0);
  return JSON.stringify([...identity, element]);
}

/** Returns a line for each value that differs. */
export function differences(ours: Json | undefined, kafka: Json | undefined, path = ""): string[] {
  const [oursText = "empty", kafkaText = "empty"] = [JSON.stringify(ours), JSON.stringify(kafka)];
  if (oursText === kafkaText) return [];
  if (!haveSameShape(ours, kafka)) return [`${path}: ${oursText}, Kafka ${kafkaText}`];
  const [a, b] = [ours as JsonObject, kafka as JsonObject];
  return [...new Set([...Object.keys(b), ...Object.keys(a)])].flatMap((key) =>
    differences(a[key], b[key], Array.isArray(a) ? `${path}[${key}]` : `${path}.${key}`),
  );
}

function haveSameShape(a: Json | undefined, b: Json | undefined): boolean {
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length;
  return [a, b].every((one) => typeof one === "object" && one !== null && !Array.isArray(one));
}
