// What the files in this folder need from their reactor, and how they call the storage thread.

import { type Clock, Fault, type NodeId, type PartitionRef, type Random } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { BackupCatalog } from "@odradek/protocol/schemas/backup";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { BackupCall, BackupCalls } from "@odradek/tiered/backup/contract";
import type { FailureKind, StorageFailure, TieredStorage } from "@odradek/tiered/contract";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import type { CoordinatorService } from "../../coordinators/service.ts";
import type { MetadataFeed } from "../../cluster/metadata_feed.ts";
import type { Replica } from "../../replica/replica.ts";
import type { ShareStateServices } from "../share/services.ts";
import { StoreFault } from "../tiering/context.ts";
import { isForeign } from "./catalog_changes.ts";

export interface BackupContext {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly brokerEpoch: () => number;
  readonly config: () => ResolvedConfig;
  readonly metadata: Pick<MetadataFeed, "newest" | "until">;
  /** Finds a replica that this reactor owns. */
  readonly partition: (ref: PartitionRef) => Replica | undefined;
  readonly partitions: () => Iterable<Replica>;
  readonly coordinators: Pick<CoordinatorService, "ask" | "query">;
  readonly shareState: Pick<ShareStateServices["state"], "summary" | "read">;
  readonly storage: Pick<TieredStorage, "backup" | "read">;
  /** Has the scrubber verify and repair a log. */
  readonly damaged: (partition: Replica) => void;
  readonly links: BrokerLinks;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The reason of every abort signal in this folder. */
export const STOPPED = new Refusal("NOT_COORDINATOR", "The backup has stopped on this broker");

/** A failed call of the storage thread. */
export class StoreRefusal extends Refusal {
  readonly failure: FailureKind;

  constructor({ kind, message }: StorageFailure) {
    super("KAFKA_STORAGE_ERROR", message);
    this.failure = kind;
  }
}

export function hasFailure(error: unknown, ...kinds: FailureKind[]): boolean {
  const isOfStore = error instanceof StoreRefusal || error instanceof StoreFault;
  return isOfStore && kinds.includes(error.failure);
}

/** Rejects with StoreRefusal. */
export async function callStore<Name extends keyof BackupCalls>(
  { storage }: BackupContext,
  name: Name,
  request: BackupCall<Name>["request"],
): Promise<Awaited<ReturnType<BackupCalls[Name]>>> {
  const outcome = await storage.backup({ name, request });
  if (!outcome.ok) throw new StoreRefusal(outcome);
  return outcome.value as Awaited<ReturnType<BackupCalls[Name]>>;
}

/** Reads the newest catalog, which also updates the metrics. */
export async function refreshCatalog(context: BackupContext): Promise<BackupCatalog> {
  const catalog = await callStore(context, "readCatalog", undefined);
  await callStore(context, "markForeign", isForeign(catalog, context.metadata.newest));
  return catalog;
}

/** The storage thread loses the settings when it restarts, so they are sent repeatedly. */
export function configureStore(context: BackupContext): Promise<void> {
  const config = context.config();
  return callStore(context, "configure", {
    intervalMs: config.value("odradek.backup.interval.ms"),
    bytesPerSecond: config.value("odradek.backup.max.bytes.per.second"),
  });
}

/** The message of a failure that a retry may overcome. Rethrows other errors. */
export function problemOf(error: unknown): string {
  if (error instanceof Refusal) return error.detail ?? error.message;
  if (error instanceof Fault || error instanceof Malformed) return error.message;
  throw error;
}
