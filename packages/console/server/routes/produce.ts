// Produces a new record, or an edited copy of an existing one. The node reads the original itself,
// so the parts that the user has not edited keep their exact bytes.

import { isUtf8 } from "node:buffer";
import type { ConsumerRecord } from "@odradek/client";
import { HttpError } from "@odradek/http";
import { checkPartition } from "@odradek/operations/groups/topics";
import { isDenial } from "../failures.ts";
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
/**
 * `original` encodes JSON with the schema of the original record. Without a format, the content is
 * encoded with the topic's subject if there is one, and is text otherwise.
 */
const FORMAT = optional(oneOf([...CONTENT_FORMATS, "original"]));
const HEADER = {
  key: text(1000),
  value: nullable(text(10_000)),
  format: optional(oneOf(CONTENT_FORMATS)),
};
const TARGET = {
  ...CONFIRMATION,
  topic: name,
  partition: optional(int32),
  keyFormat: FORMAT,
  valueFormat: FORMAT,
  /** A subject overrides the format: the content is JSON, and is encoded with its latest schema. */
  keySubject: optional(name),
  valueSubject: optional(name),
  /** The message type, if the subject has a Protobuf schema. Default: the first. */
  keyMessage: optional(name),
  valueMessage: optional(name),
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

interface EncodedPart {
  readonly bytes: Uint8Array | null;
  /** Whether the bytes are newly encoded with a schema, whose id is their prefix. */
  readonly hasNewSchemaId?: boolean;
}

async function encode(
  draft: Draft,
  part: Part,
  { session: { schemas } }: RouteContext,
): Promise<EncodedPart> {
  const { original, [part]: json, [`${part}Format` as const]: chosen } = draft;
  if (json === undefined) return { bytes: original?.[part] ?? null };
  if (json === null) return { bytes: null };
  const subject =
    draft[`${part}Subject`] ?? (chosen ? undefined : await schemas.subjectOf(draft.topic, part));
  const content = { part, json, message: draft[`${part}Message`] };
  if (subject !== undefined) {
    return { bytes: await schemas.encode(subject, content), hasNewSchemaId: true };
  }
  const format = chosen ?? "text";
  if (json.includes("\ufffd") && format === "text" && !isUtf8(original?.[part] ?? Buffer.of())) {
    const remedy = "choose the Hex deserializer, and edit that";
    throw new HttpError(
      422,
      `The ${part} is not UTF-8, so a text edit would lose bytes: ${remedy}`,
    );
  }
  if (format !== "original") return { bytes: encodeAs(format, json, part) };
  if (!original) throw new HttpError(400, `Invalid ${part}Format: a new record has no original`);
  return { bytes: await schemas.encodeLike(original, content), hasNewSchemaId: true };
}

function headersOf(draft: Draft, parts: Readonly<Record<Part, EncodedPart>>) {
  const originals = draft.original?.headers ?? [];
  // A schema id in a header would override that of the newly encoded content.
  const outdated = Object.entries(parts).flatMap(([part, { hasNewSchemaId }]) =>
    hasNewSchemaId ? `__${part}_schema_id` : [],
  );
  return (draft.headers ?? [...originals.keys()]).flatMap((one) => {
    if (typeof one !== "number") {
      const { key, value, format = "text" } = one;
      return { key, value: value === null ? null : encodeAs(format, value, `header ${key}`) };
    }
    const header = originals[one];
    if (header === undefined) throw new HttpError(400, `The original has no header ${one}`);
    return outdated.includes(header.key) ? [] : header;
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
  const kind = value.bytes === null ? "tombstone" : original ? "copy" : "new";
  // Released callers of `records.produce` send no confirmation, so only its dialog requires one.
  if (original) await checkChange(context.cluster, { writeRecord: { topic, kind } }, isConfirmed);
  const headers = headersOf(draft, { key, value });
  const record = { topic, key: key.bytes, value: value.bytes, headers };
  context.signal.throwIfAborted();
  await using producer = context.cluster.producer({ deliveryTimeoutMs: 15_000 });
  try {
    return await producer.send({ ...record, ...(partition !== undefined && { partition }) });
  } catch (error) {
    // Brokers deny a producer id to a user who may write to no topic, with a cluster error.
    if (!isDenial(error)) throw error;
    throw new HttpError(403, `You lack the Write permission on topic ${topic}`);
  }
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
