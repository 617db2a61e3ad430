// Reaches this node's schema registry as the session's user, so the registry applies that user's
// ACLs. The codecs are large, and are loaded only if the registry is enabled and used.

import { reason } from "@odradek/base";
import type { ConsumerRecord } from "@odradek/client";
import { type AppContext, HttpError } from "@odradek/http";
import type { Principal } from "@odradek/network";
import type { SchemaRegistryClient } from "@odradek/serdes";
import type { JsonContent } from "./encoding.ts";
import type { ContentDecoder } from "./view.ts";

type Serdes = typeof import("@odradek/serdes");

interface RegistryConnection {
  readonly serdes: Serdes;
  readonly registry: SchemaRegistryClient;
  readonly decoder: ReturnType<Serdes["recordDecoder"]>;
}

const LOCAL_URL = "http://registry";
/** A check may have to wait for the start of the registry's parser thread. */
const TIMEOUT_MS = 30_000;
const FORMATS = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };
/** Binary values can look as if each had another schema id, which would cost a request each. */
const FAILURES_PER_CALL_MAX = 50;

export class SchemaAccess {
  readonly #fetch: typeof fetch | undefined;
  #connection: Promise<RegistryConnection> | undefined;

  constructor(context: AppContext, caller: { principal: Principal; clientAddress: string }) {
    this.#fetch = context.registryFetch(caller);
  }

  get isEnabled(): boolean {
    return this.#fetch !== undefined;
  }

  /** Converts the registry's errors to HttpError. */
  async use<T>(work: (registry: SchemaRegistryClient, serdes: Serdes) => Promise<T>): Promise<T> {
    const { registry, serdes } = await this.#connect();
    try {
      return await work(registry, serdes);
    } catch (error) {
      if (error instanceof serdes.RegistryUnavailable) {
        throw new HttpError(503, error.message.replace(`at ${LOCAL_URL}`, "of this node"));
      }
      if (error instanceof serdes.SchemaRegistryError)
        throw new HttpError(error.status, error.message);
      if (error instanceof serdes.InvalidRecord || error instanceof serdes.InvalidSchema)
        throw new HttpError(422, error.message);
      throw error;
    }
  }

  /** The subject of a topic's keys or values, if it exists. Throws if that is unknown. */
  async subjectOf(topic: string, part: JsonContent["part"]): Promise<string | undefined> {
    if (!this.isEnabled) return undefined;
    const subject = `${topic}-${part}`;
    // Unlike reading a version, listing needs no permission beyond those of a producer.
    const listed = await this.use((registry) => registry.subjects({ prefix: subject }));
    return listed.includes(subject) ? subject : undefined;
  }

  /** Encodes JSON with the latest schema of a subject. */
  encode(subject: string, content: JsonContent): Promise<Uint8Array> {
    return this.use(async (registry) => {
      const { encodeContent } = await import("./encoding.ts");
      return await encodeContent(registry, await registry.version(subject), content);
    });
  }

  /** Encodes JSON with the schema, and the Protobuf message type, of an existing record. */
  encodeLike(record: ConsumerRecord, { part, json }: JsonContent): Promise<Uint8Array> {
    return this.use(async (registry) => {
      const { topic, headers, [part]: bytes } = record;
      const { decoder } = await this.#connect();
      const decoded =
        bytes && (await decoder.decode(bytes, { topic, isKey: part === "key", headers }));
      if (!decoded || !("id" in decoded.schemaId)) {
        throw new HttpError(
          422,
          `The original ${part} has no numeric schema id: choose another format`,
        );
      }
      const { id } = decoded.schemaId;
      const schema = { ...(await registry.schema({ id })), id };
      const { encodeContent } = await import("./encoding.ts");
      return await encodeContent(registry, schema, { part, json, message: decoded.recordName });
    });
  }

  /** A decoder for the records of one call; undefined if the registry is disabled. */
  decoder(): ContentDecoder | undefined {
    if (!this.isEnabled) return undefined;
    let failures = 0;
    const subjects: Partial<Record<JsonContent["part"], Promise<string | undefined>>> = {};
    return async (record, part) => {
      const { topic, headers, [part]: bytes } = record;
      if (bytes === null || failures >= FAILURES_PER_CALL_MAX) return undefined;
      const { decoder } = await this.#connect();
      try {
        const decoded = await decoder.decode(bytes, { topic, isKey: part === "key", headers });
        if (decoded === undefined) {
          // Records without a schema stay readable while the registry is unavailable.
          const subject = await (subjects[part] ??= this.subjectOf(topic, part).catch(
            () => undefined,
          ));
          const note = `not decoded: it has no schema id, although subject ${subject} exists`;
          return subject === undefined ? undefined : { note };
        }
        const { json, schemaType, schemaId } = decoded;
        const id = "id" in schemaId ? schemaId.id : schemaId.guid;
        return { json, note: `${FORMATS[schemaType]}, schema ${id}` };
      } catch (error) {
        failures++;
        return { note: `not decoded: ${reason(error)}` };
      }
    };
  }

  #connect(): Promise<RegistryConnection> {
    const fetch = this.#fetch;
    if (fetch === undefined) throw new HttpError(404, "The schema registry is off on this node");
    return (this.#connection ??= import("@odradek/serdes").then((serdes) => {
      const registry = serdes.schemaRegistry(LOCAL_URL, {
        fetch,
        retries: 0,
        timeoutMs: TIMEOUT_MS,
      });
      return { serdes, registry, decoder: serdes.recordDecoder(registry) };
    }));
  }
}
