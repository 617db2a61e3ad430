// Removes from a response what may differ between two runs or two brokers.

import type { Json, JsonObject } from "@odradek/protocol/schema/json";

export interface RunValues {
  /** The suffix of the run's topics and groups. */
  readonly run: string;
  /** Variable names by the values that were captured in them, such as topic ids. */
  readonly captured: ReadonlyMap<string, string>;
  readonly api: string;
  /** The value of `$now`. */
  readonly now: number;
  /** The modifiers of the same names. */
  readonly own?: string;
  readonly ordered?: string;
}

/** Patterns for `Api.field`. */
const anyOf = (patterns: string): RegExp => new RegExp(`(${patterns.split(/\s+/).join("|")})$`);
const IGNORED = anyOf(String.raw`throttleTimeMs [eE]rrorMessage statusDetail CreateTopics\.configs
  ApiVersions\.(\w+Features\w*|zkMigrationReady)`);
/** Only the presence of a value is compared. */
const MASKED = anyOf(String.raw`(?<!Acls)\.host \.port clientHost clusterId topicId [pP]roducerId
  sessionId logDir DirectoryId tokenId hmac (total|usable)Bytes last(Fetch|CaughtUp)Timestamp
  DescribeQuorum\.(highWatermark|logEndOffset)`);
const ZERO_UUID = "A".repeat(22);
const HOUR_MS = 3_600_000;
/** Arrays of structs whose order is part of the protocol. */
const ORDERED = /^(records|acquiredRecords|stateBatches|before)$/;
/** Arrays of strings that Kafka keeps in a hash set. */
const SETS = /^(mechanisms|subscribedTopicNames)$/;
const NAMES = ["name", "topic", "topicName", "groupId", "transactionalId", "resourceName"];
/** The fields by which other arrays of structs are sorted. */
const IDENTITY = [...NAMES, "memberId", "topicId", "partitionIndex", "index"];

/** Zero, false and empty values are omitted, so that recordings stay small. Null is kept. */
export function normalize(value: Json, values: RunValues, name = ""): Json {
  if (value === null) return value;
  if (typeof value !== "object") return normalizeScalar(value, values, name);
  if (!Array.isArray(value)) {
    return Object.fromEntries(
      Object.entries(value)
        .filter(([key]) => !IGNORED.test(`${values.api}.${key}`))
        .map(([key, field]) => [key, normalize(field, values, key)] as const)
        .filter(([, field]) => !isEmpty(field)),
    );
  }
  if (name === "apiKeys" && value.length > 1) return "<table>";
  const elements = value
    .map((element: Json) => normalize(element, values, name))
    .filter((element) => !values.own || isOwn(element as JsonObject));
  const isSet = SETS.test(name) || (typeof value[0] === "object" && !ORDERED.test(name));
  if (values.ordered || !isSet) return elements;
  return elements.sort((a, b) => sortKey(a).localeCompare(sortKey(b), "en", { numeric: true }));
}

function isOwn(element: JsonObject): boolean {
  const names = NAMES.map((field) => element[field]).join("");
  return names === "" || names.includes("$run");
}

function normalizeScalar(value: Json, values: RunValues, name: string): Json {
  const { api, run, now, captured } = values;
  let text = `${value}`;
  if (text === ZERO_UUID) return "";
  if (text === "-1" || isEmpty(value)) return value;
  if (MASKED.test(`${api}.${name}`)) {
    return captured.has(text) ? `$${captured.get(text)}` : `<${name}>`;
  }
  if (typeof value !== "string") return value;
  if (name === "authBytes") return text.replace(/\b([rsv])=[^,]+/g, "$1=<>");
  const hours = (ms: number): string => `<${Math.min(1000, Math.round(ms / HOUR_MS))} h>`;
  if (name === "sessionLifetimeMs") return hours(Number(text));
  if (api.includes("Token") && name.includes("Timestamp")) return hours(Number(text) - Date.now());
  for (const [id, variable] of captured) {
    if (id.length >= ZERO_UUID.length) text = text.replaceAll(id, `$${variable}`);
  }
  return text
    .replaceAll(run, "$run")
    .replace(/\w{8}(-\w{4}){3}-\w{12}/g, "<uuid>")
    .replace(/^[\w-]{22}$/, (id) => (name === "memberId" ? "<uuid>" : id))
    .replace(/\b\d{13}\b/g, (ms) => {
      if (Math.abs(Number(ms) - Date.now()) < HOUR_MS / 2) return "<now>";
      const delta = Number(ms) - now;
      return Math.abs(delta) > 100 * HOUR_MS ? ms : `$now${delta > 0 ? "+" : ""}${delta || ""}`;
    });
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
