// A reactor's side of the storage service. It outlives restarts of the service, and its deadlines
// hold even if the service hangs.

import type { Clock } from "@odradek/base";
import type { CallName, RequestOf, StorageConnection, CallValue } from "./calls.ts";
import type {
  StorageFailure,
  StorageOutcome,
  RemoteReadRequest,
  RemoteSlice,
  StorageLimits,
  TieredStorage,
} from "./contract.ts";
import { failureOf, withDeadline } from "./failure.ts";
import type { SharedSlice } from "./reading/record_reader.ts";

const NOT_RUNNING: StorageFailure = {
  ok: false,
  kind: "unavailable",
  message: "The thread of tiered storage is not running",
};

export class StorageClient implements TieredStorage {
  readonly lead = this.#method("lead");
  readonly resign = this.#method("resign");
  readonly upload = this.#method("upload");
  readonly publish = this.#method("publish");
  readonly retentionStart = this.#method("retentionStart");
  readonly advanceStart = this.#method("advanceStart");
  readonly storeHalt = this.#method("storeHalt");
  readonly describe = this.#method("describe");
  readonly findByTimestamp = this.#method("findByTimestamp");
  readonly findLargestTimestamp = this.#method("findLargestTimestamp");
  readonly segmentAt = this.#method("segmentAt");
  readonly rebuildState = this.#method("rebuildState");
  readonly verify = this.#method("verify");
  readonly forget = this.#method("forget");
  readonly sweepPrefix = this.#method("sweepPrefix");
  readonly backup = this.#method("backup");
  readonly #clock: Clock;
  readonly #pending = new Set<(failure: StorageFailure) => void>();
  #connection: StorageConnection | undefined;
  #limits: StorageLimits | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Fails the calls to the previous service. Its leases stay valid: no other uses its memory. */
  connect(connection: StorageConnection | undefined): void {
    for (const fail of this.#pending) fail(NOT_RUNNING);
    this.#pending.clear();
    this.#connection = connection;
    if (this.#limits !== undefined) this.configure(this.#limits);
  }

  configure(limits: StorageLimits): void {
    this.#limits = limits;
    this.#connection?.notify({ limits });
  }

  read(request: RemoteReadRequest): Promise<StorageOutcome<RemoteSlice>> {
    const connection = this.#connection;
    const reading = this.#call("read", request).then((outcome) =>
      outcome.ok ? { ...outcome, value: leased(outcome.value, connection) } : outcome,
    );
    const discard = (slice: RemoteSlice): void => slice.lease?.release();
    return withDeadline(reading, { clock: this.#clock, waitMs: request.waitMs, discard });
  }

  #method<Name extends CallName>(name: Name) {
    return (request: RequestOf<Name>): Promise<StorageOutcome<CallValue<Name>>> => {
      const { waitMs } = request as { readonly waitMs?: number };
      const call = this.#call(name, request);
      return waitMs === undefined ? call : withDeadline(call, { clock: this.#clock, waitMs });
    };
  }

  async #call<Name extends CallName>(name: Name, request: RequestOf<Name>) {
    if (this.#connection === undefined) return NOT_RUNNING;
    const { promise, resolve, reject } = Promise.withResolvers<StorageOutcome<CallValue<Name>>>();
    this.#pending.add(resolve);
    try {
      this.#connection.call(name, request).then(resolve, reject);
      return await promise;
    } catch (error) {
      return failureOf(error);
    } finally {
      this.#pending.delete(resolve);
    }
  }
}

function leased(slice: SharedSlice, connection: StorageConnection | undefined): RemoteSlice {
  const { bytes, nextOffset, aborted } = slice;
  let { leaseId } = slice;
  const release = (): void => {
    if (leaseId !== undefined) connection?.notify({ releasedLeaseId: leaseId });
    leaseId = undefined;
  };
  return { lease: bytes && { bytes, release }, sizeBytes: bytes?.length ?? 0, nextOffset, aborted };
}
