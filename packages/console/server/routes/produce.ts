// Produces a new record, or an edited copy of an existing one. The node reads the original itself,
// so the parts that the user has not edited keep their exact bytes.

import { isUtf8 } from "node:buffer";
import type { ConsumerRecord } from "@odradek/client";
import { HttpError } from "@odradek/http";
import { checkPartition } from "@odradek/operations/groups/topics";
import {
  int32,
  list,
  name,
  nullable,
  object,
  oneOf,
  optional,
  type ParsedBy,
  text,
} from "../input.ts";
import { CONTENT_FORMATS, encodeAs } from "../records/formats.ts";
import { type RouteContext, route } from "../route.ts";
import { CONFIRMATION, checkChange } from "./assessment.ts";
import { digestOf, RECORD_ADDRESS, readRecord } from "./records.ts";
import { rejectStateTopic, topicNamed } from "./topics.ts";

const CONTENT = nullable(text(1 << 20));
/** `original` encodes JSON with the schema of the original record. */
const FORMAT = optional(oneOf([...CONTENT_FORMATS, "original"]));
const HEADER = { key: text(1000, 1), value: text(10_000) };
const TARGET = {
  ...CONFIRMATION,
  topic: name,
  partition: optional(int32),
  keyFormat: FORMAT,
  valueFormat: FORMAT,
  /** A subject overrides the format: the content is JSON, and is encoded with its latest schema. */
  keySubject: optional(name),
  valueSubject: optional(name),
};
/** An omitted key, value or header list is copied. */
const COPY = object({
  ...TARGET,
  source: object({ ...RECORD_ADDRESS, digest: optional(text(100)) }),
  key: optional(CONTENT),
  value: optional(CONTENT),
  /** Each is the index of a header of the original, or a new header. */
  headers: optional(
    list(
      { parse: (one, path) => (typeof one === "number" ? int32 : object(HEADER)).parse(one, path) },
      1000,
    ),
  ),
});

type Draft = Omit<ParsedBy<typeof COPY>, "source"> & { readonly original?: ConsumerRecord };
type Part = "key" | "value";

async function encode(
  draft: Draft,
  part: Part,
  { session: { schemas } }: RouteContext,
): Promise<Uint8Array | null> {
  const { original, [part]: content } = draft;
  if (content === undefined) return original?.[part] ?? null;
  if (content === null) return null;
  const [subject, format = "text"] = [draft[`${part}Subject`], draft[`${part}Format`]];
  if (subject !== undefined) return await schemas.encode(subject, content);
  if (content.includes("\ufffd") && format === "text" && !isUtf8(original?.[part] ?? Buffer.of())) {
    const remedy = "choose the Hex deserializer, and edit that";
    throw new HttpError(
      422,
      `The ${part} is not UTF-8, so a text edit would lose bytes: ${remedy}`,
    );
  }
  if (format !== "original") return encodeAs(format, content, part);
  if (original !== undefined) return await schemas.encodeLike(original, part, content);
  throw new HttpError(400, `Invalid ${part}Format: a new record has no original`);
}

function headersOf(draft: Draft) {
  const originals = draft.original?.headers ?? [];
  // A schema id in a header would override that of the newly encoded content.
  const outdated = (["key", "value"] as const).flatMap((part) =>
    draft[part] !== undefined && (draft[`${part}Subject`] || draft[`${part}Format`] === "original")
      ? `__${part}_schema_id`
      : [],
  );
  return (draft.headers ?? [...originals.keys()]).flatMap((one) => {
    const header = typeof one === "number" ? originals[one] : one;
    if (header === undefined) throw new HttpError(400, `The original has no header ${one}`);
    return typeof one === "number" && outdated.includes(header.key) ? [] : [header];
  });
}

async function send(draft: Draft, context: RouteContext) {
  const { topic, original, isConfirmed } = draft;
  rejectStateTopic(topic);
  // The original producer may have another partitioner, and a key must stay in its partition.
  const keepsPartition = original?.topic === topic && draft.key === undefined;
  const partition = draft.partition ?? (keepsPartition ? original.partition : undefined);
  checkPartition(await topicNamed(context, topic), partition);
  const [key, value] = [await encode(draft, "key", context), await encode(draft, "value", context)];
  const kind = value === null ? "tombstone" : original ? "copy" : "new";
  // Released callers of `records.produce` send no confirmation, so only its dialog requires one.
  if (original) await checkChange(context.cluster, { writeRecord: { topic, kind } }, isConfirmed);
  const record = { topic, key, value, headers: headersOf(draft) };
  context.signal.throwIfAborted();
  await using producer = context.cluster.producer({ deliveryTimeoutMs: 15_000 });
  return await producer.send({ ...record, ...(partition !== undefined && { partition }) });
}

const produceRecord = route({
  input: object({ ...TARGET, key: CONTENT, value: CONTENT, headers: list(object(HEADER), 100) }),
  needs: ({ topic }) => [["Write", "topic", topic]],
  change: ({ topic, value }) => `produce a ${value === null ? "tombstone" : "record"} to ${topic}`,
  run: (input, context) => send(input, context),
});

const republishRecord = route({
  input: COPY,
  concurrencyMax: 8,
  needs: ({ topic, source }) => [
    ["Read", "topic", source.topic],
    ["Write", "topic", topic],
  ],
  change(input) {
    const { topic, partition, offset } = input.source;
    const edited = (["key", "value", "headers"] as const).filter((one) => input[one] !== undefined);
    const edits = edited.length === 0 ? "unchanged" : `with edited ${edited.join(", ")}`;
    const target = `${input.topic}${input.value === null ? " as a tombstone" : ""}`;
    return `republish offset ${offset} of ${topic}-${partition} to ${target}, ${edits}`;
  },
  async run({ source, ...draft }, context) {
    const original = await readRecord(source, context, async (record) => record);
    if (source.digest !== undefined && source.digest !== digestOf(original)) {
      throw new HttpError(409, "Another record is now at this offset: open the record again");
    }
    return await send({ ...draft, original }, context);
  },
});

export const PRODUCE_ROUTES = {
  "records.produce": produceRecord,
  "records.republish": republishRecord,
};
