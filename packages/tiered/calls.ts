// The calls of `contract.ts` as messages between a reactor's client and the storage service.

import type { StorageOutcome, StorageLimits, TieredStorage } from "./contract.ts";
import type { SharedSlice } from "./reading/record_reader.ts";

export type CallName = Exclude<keyof TieredStorage, "configure">;

export type RequestOf<Name extends CallName> = Parameters<TieredStorage[Name]>[0];

export type CallValue<Name extends CallName> = Name extends "read"
  ? SharedSlice
  : Extract<Awaited<ReturnType<TieredStorage[Name]>>, { ok: true }>["value"];

/** A message without a response. */
export type Notice = { readonly limits: StorageLimits } | { readonly releasedLeaseId: number };

/** One run of the storage service. Messages arrive in order. */
export interface StorageConnection {
  /** It may reject once the service has stopped. */
  call<Name extends CallName>(
    name: Name,
    request: RequestOf<Name>,
  ): Promise<StorageOutcome<CallValue<Name>>>;
  notify(notice: Notice): void;
}
