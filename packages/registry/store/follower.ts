// Keeps this node's copy of the registry's state by reading `_schemas` from its leader.

import { type Clock, type Uuid, ZERO_UUID } from "@odradek/base";
import type { Logger } from "@odradek/network";
import { errors, errorName } from "@odradek/protocol/errors";
import { SCHEMAS_TOPIC, type SchemaLog } from "@odradek/protocol/messages/odradek/schema_log";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import { Refusal } from "@odradek/protocol/refusal";
import { Replay } from "../state/replay.ts";
import type { RegistryState } from "../state/state.ts";

/** The header that identifies the write of each record that this registry has written. */
export const WRITE_HEADER = "odradek.write";
/** Marks a record of this registry whose schema text another registry printed. */
export const FOREIGN_HEADER = "odradek.foreign";

/** After this long without reading, tombstones may have been compacted away unseen. */
const ABSENCE_MS_MAX = 3_600_000;

/** A state, and the part of the log that it reflects. */
interface Replica {
  readonly replay: Replay;
  topicId: Uuid;
  /** -1: nothing was read yet. */
  offset: number;
  lastEpoch: number;
}

export interface LogFollowerOptions {
  readonly log: Pick<SchemaLog, "fetch">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
  /** Called with the value of WRITE_HEADER in each record. */
  readonly written: (writeId: string) => void;
  /** Called after new records were applied, or the state was replaced. */
  readonly changed: (state: RegistryState) => void;
}

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

export class LogFollower {
  readonly #options: LogFollowerOptions;
  /** Undefined until the first load is complete. */
  #served: Replica | undefined;
  /** The served replica, or one that is being loaded to replace it. */
  #reading: Replica = emptyReplica();
  /** Wall clock, because the monotonic one stops while the machine is suspended. */
  #fetchedAtMs: number;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  constructor(options: LogFollowerOptions) {
    this.#options = options;
    this.#fetchedAtMs = options.clock.now();
  }

  get state(): RegistryState | undefined {
    return this.#served?.replay.state;
  }

  /** Where the log ends as far as `state` knows. */
  get position(): { readonly topicId: Uuid; readonly offset: number } {
    const { topicId, offset } = this.#served ?? this.#reading;
    return { topicId, offset };
  }

  /**
   * Resolves when the state has every write that was acknowledged before this call. Concurrent
   * calls share one request to the leader. Rejects with Refusal.
   */
  catchUp(): Promise<void> {
    if (this.#running === undefined) {
      this.#running = this.#readToEnd().finally(() => (this.#running = undefined));
      return this.#running;
    }
    // The request in flight may have been answered before this call.
    const again = (): Promise<void> => {
      this.#next = undefined;
      return this.#running ?? this.catchUp();
    };
    this.#next ??= this.#running.then(again, again);
    return this.#next;
  }

  async #readToEnd(): Promise<void> {
    const { clock, logger, changed } = this.#options;
    if (clock.now() - this.#fetchedAtMs > ABSENCE_MS_MAX) this.#reading = emptyReplica();
    const [served, offset] = [this.#served, this.#reading.offset];
    try {
      while (!(await this.#fetch(this.#reading)));
      if (served !== undefined && served !== this.#reading) keepHighestIds(served, this.#reading);
      this.#served = this.#reading;
    } finally {
      const isChanged = this.#served !== served || this.#reading.offset !== offset;
      if (isChanged && this.state !== undefined) changed(this.state);
    }
    if (this.#served === served) return;
    const { subjectCount, versionCount } = this.#served.replay.state;
    logger.info(`Schema registry has loaded ${versionCount} versions of ${subjectCount} subjects`);
  }

  /** Returns whether the replica has reached the end. */
  async #fetch(replica: Replica): Promise<boolean> {
    const { log, clock, logger } = this.#options;
    const { topicId, offset, lastEpoch } = replica;
    const response = await log.fetch({ topicId, offset: BigInt(offset), lastEpoch });
    if (response.errorCode === errors.OFFSET_OUT_OF_RANGE.code && offset >= 0) {
      const had = `${replica.replay.state.versionCount} schema versions`;
      logger.error(`${SCHEMAS_TOPIC} had ${had}, but was truncated or replaced; reloading it`);
      this.#reading = emptyReplica();
      return false;
    }
    throwIfFailed(response);
    this.#fetchedAtMs = clock.now();
    replica.topicId = response.topicId;
    const highWatermark = Number(response.highWatermark);
    for (const batch of readBatches(response.batches)) this.#apply(replica, batch);
    if (response.batches.length === 0 && offset < highWatermark) {
      // The log is empty, or compaction has removed its last records.
      Object.assign(replica, { offset: highWatermark, lastEpoch: -1 });
    }
    return replica.offset >= highWatermark;
  }

  #apply(replica: Replica, batch: Batch): void {
    const { logger, written } = this.#options;
    const { replay } = replica;
    if (!batch.isCrcValid()) {
      // Skipping the batch could give its ids to other schemas.
      throw new Refusal("CORRUPT_MESSAGE", `The batch at offset ${batch.baseOffset} is corrupt`);
    }
    if (batch.isControl) replay.sequence.restart();
    for (const record of batch.isControl ? [] : [...readRecords(batch)]) {
      const { offset, key, value, headers, timestamp: timestampMs } = record;
      if (offset < replica.offset) continue;
      const writeId = headers.find((header) => header.key === WRITE_HEADER)?.value;
      const text = { key: key ? utf8.decode(key) : "", value: value && utf8.decode(value) };
      const isOwn = Boolean(writeId);
      const isForeign = !isOwn || headers.some((header) => header.key === FOREIGN_HEADER);
      const isApplied = replay.apply({ offset, ...text, isOwn, isForeign, timestampMs });
      if (writeId) written(utf8.decode(writeId));
      if (!isApplied && replay.state.malformedRecords === 1) {
        logger.warn(
          `Skipping malformed records in ${SCHEMAS_TOPIC}, the first at offset ${offset}`,
        );
      }
    }
    replica.offset = batch.nextOffset;
    replica.lastEpoch = batch.leaderEpoch;
  }
}

export function throwIfFailed(response: {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}): void {
  if (response.errorCode === errors.NONE.code) return;
  throw new Refusal(errorName(response.errorCode), response.errorMessage ?? undefined);
}

/** Records in other topics still carry the ids, even if the log has lost their schemas. */
function keepHighestIds(from: Replica, to: Replica): void {
  for (const [name, { highestId }] of from.replay.state.contexts) {
    const context = to.replay.state.context(name);
    context.highestId = Math.max(context.highestId, highestId);
  }
}

function emptyReplica(): Replica {
  return { replay: new Replay(), topicId: ZERO_UUID, offset: -1, lastEpoch: -1 };
}
