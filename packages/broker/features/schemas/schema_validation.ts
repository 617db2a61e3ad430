// Rejects produced batches whose schema ids are not registered under their topic's subject. This
// node's registry decides; each reactor caches what it has confirmed, so a Produce request waits
// only for an id that is new to the reactor.

import type { Eventual } from "@odradek/base/async/pending";
import { type Clock, reason, type Uuid } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import type { ConnectionFacts } from "@odradek/network";
import { free } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { checkSize } from "../../replica/batches/validate.ts";
import { type Refused, refusedBy } from "../../calls/refused.ts";
import { type ProducedPart, RetryOrder } from "./retry_order.ts";
import { ClaimCollector, invalidRecord, type SchemaClaim } from "./schema_claims.ts";
import { ValidatedTopics } from "./validated_topics.ts";

/** Returns, for each claim, why it is false, or null. Rejects if the registry cannot decide. */
export type VerifyClaims = (claims: readonly SchemaClaim[]) => Promise<readonly (string | null)[]>;

export interface SchemaValidationOptions {
  readonly config: () => ResolvedConfig;
  readonly image: () => ClusterImage;
  readonly clock: Clock;
}

type BatchCopies = Map<ProducedPart, Uint8Array>;

const CONFIRMED_MAX = 50_000;
const TIMEOUT_MS = 5000;
const LISTENER_KEY = "odradek.schema.registry.listener";

export class SchemaValidation {
  readonly #options: SchemaValidationOptions;
  readonly #topics: ValidatedTopics;
  readonly #order: RetryOrder;
  /** Replaced, not cleared, so that a response in flight cannot confirm a deleted schema. */
  #confirmed = new Set<string>();
  /** By connection: resolves when its last waiting request has started its appends. */
  readonly #waiting = new Map<ConnectionFacts, Promise<void>>();
  #verify: VerifyClaims | undefined;

  constructor(options: SchemaValidationOptions) {
    this.#options = options;
    this.#topics = new ValidatedTopics(options.config());
    this.#order = new RetryOrder(options.clock);
  }

  /** False: Produce requests can skip `check`. */
  get isActive(): boolean {
    return this.#topics.of(this.#options.image()).size > 0 || this.#waiting.size > 0;
  }

  /** Called each time this node's registry has started. */
  attach(verify: VerifyClaims): void {
    this.#verify = verify;
    this.invalidate();
  }

  /** Called when a schema version was deleted. */
  invalidate(): void {
    this.#confirmed = new Set();
  }

  /**
   * Validates the parts, then calls `append`. The requests of a connection call it in their order,
   * even if only some of them wait. The batches are valid only during that call.
   */
  check<T>(
    connection: ConnectionFacts,
    parts: readonly ProducedPart[],
    append: () => Eventual<T>,
  ): Eventual<T> {
    const earlier = this.#waiting.get(connection);
    const checkOrder = this.#order.prepare(connection, parts);
    const copies: BatchCopies = new Map();
    const appendInOrder = (): Eventual<T> => {
      checkOrder();
      const result = append();
      // The request releases its reservation now, but its response may wait for replicas.
      for (const copy of copies.values()) free(copy);
      return result;
    };
    const pending = parts.flatMap((part) => this.#checkPart(part, copies) ?? []);
    if (earlier === undefined && pending.length === 0) return appendInOrder();
    for (const part of parts) keepBatch(part, copies);
    const turn = Promise.withResolvers<void>();
    this.#waiting.set(connection, turn.promise);
    return Promise.all([earlier, ...pending])
      .then(() => ({ result: appendInOrder() }))
      .finally(() => {
        if (this.#waiting.get(connection) === turn.promise) this.#waiting.delete(connection);
        turn.resolve();
      })
      .then(({ result }) => result);
  }

  #checkPart(part: ProducedPart, copies: BatchCopies): Promise<void> | undefined {
    const rules = part.call && this.#rulesOf(part.call.topicId);
    if (part.call === undefined || rules === undefined) return undefined;
    const reject = (error: unknown): void => {
      part.outcome = refusedBy(error) satisfies Refused;
      part.call = undefined;
    };
    try {
      // A compressed batch may be read over several turns, while the request's buffer is reused.
      if (new Batch(part.call.batch).codec !== 0) keepBatch(part, copies);
      const batch = new Batch(part.call.batch);
      if (!batch.isCrcValid()) throw new Refusal("CORRUPT_MESSAGE", "Batch CRC mismatch");
      checkSize(batch, { messageBytesMax: this.#messageBytesMax(rules[0]?.topic ?? "") });
      const collector = new ClaimCollector(rules);
      const confirm = (): Promise<void> | undefined => this.#confirm(collector);
      return (collector.read(batch)?.then(confirm) ?? confirm())?.catch(reject);
    } catch (error) {
      reject(error);
      return undefined;
    }
  }

  /** The append checks this too, but an oversized batch should not be scanned first. */
  #messageBytesMax(topic: string): number {
    const { image, config } = this.#options;
    const overrides = image().configs.get(configKey(CONFIG_RESOURCE.topic, topic)) ?? new Map();
    return topicSetting("max.message.bytes", overrides, config());
  }

  #rulesOf(topicId: Uuid) {
    const image = this.#options.image();
    return this.#topics.of(image).get(image.topics.get(topicId)?.name ?? "");
  }

  #confirm({ claims }: ClaimCollector): Promise<void> | undefined {
    const confirmed = this.#confirmed;
    const unknown = [...claims].filter(([key]) => !confirmed.has(key));
    if (unknown.length === 0) return undefined;
    return this.#askRegistry(unknown.map(([, { claim }]) => claim)).then((problems) => {
      if (confirmed.size > CONFIRMED_MAX) confirmed.clear();
      for (const [at, [key, { index }]] of unknown.entries()) {
        const problem = problems[at];
        if (problem !== null) throw invalidRecord(index, problem ?? "");
        confirmed.add(key);
      }
    });
  }

  /** Rejects with a retriable error unless this node has no registry at all. */
  async #askRegistry(claims: readonly SchemaClaim[]): ReturnType<VerifyClaims> {
    const { config, clock } = this.#options;
    if (!config().value(LISTENER_KEY)) {
      const what = "The topic validates schemas, but this broker has no schema registry";
      throw new Refusal("INVALID_RECORD", `${what}; set ${LISTENER_KEY}`);
    }
    const orElse = (): never => {
      throw new Error("it did not respond");
    };
    try {
      if (this.#verify === undefined) throw new Error("it has not started");
      return await withTimeout(this.#verify(claims), { clock, timeoutMs: TIMEOUT_MS, orElse });
    } catch (error) {
      const what = "Cannot validate schema ids with this broker's schema registry";
      throw new Refusal("REQUEST_TIMED_OUT", `${what}: ${reason(error)}`);
    }
  }
}

/** A batch is a view of the connection's read buffer until it is copied. */
function keepBatch(part: ProducedPart, copies: BatchCopies): void {
  if (part.call === undefined || copies.has(part)) return;
  const batch = new Uint8Array(part.call.batch);
  copies.set(part, batch);
  part.call = { ...part.call, batch };
}
