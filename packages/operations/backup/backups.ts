// Lists, creates, holds, verifies and deletes the backups of a running cluster. Every call needs
// DescribeConfigs on the cluster, and all but `describeBackups` also need Alter.

import { type Clock, Fault, sleep } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { BrokerRefused, throwIfRefused } from "@odradek/client/refused";
import { Metadata } from "@odradek/protocol/messages/metadata";
import {
  AlterBackups,
  DescribeBackups,
  VerifyBackup,
} from "@odradek/protocol/messages/odradek/backup";
import type { Request, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { HOLDERS, type PointSummary } from "@odradek/protocol/schemas/backup";
import { isEnabledOn } from "../snapshot/broker_switch.ts";
import { durationText } from "../texts.ts";

type Body<Api> = Omit<Response<Api>, keyof Response<typeof AlterBackups>>;
type BackupApi = typeof DescribeBackups | typeof AlterBackups | typeof VerifyBackup;

export type BackupStatus = Body<typeof DescribeBackups>;

export interface CreateBackupOptions {
  /** Whether everything is uploaded again, as is necessary after damage in the bucket. */
  readonly isFull?: boolean | undefined;
  readonly progress?: ((status: BackupStatus) => void) | undefined;
  /** Stops waiting. The backup continues. */
  readonly signal?: AbortSignal | undefined;
  /** Stops waiting when errors recur for this long, and no partition completes. */
  readonly stallMsMax?: number | undefined;
}

export interface HoldOptions {
  /** The topic that a restore replaces. Default: the operator. */
  readonly holder?: string | undefined;
  readonly release?: boolean;
}

export interface VerifyBackupOptions {
  readonly isDeep: boolean;
  /** Called with the size of the segments that each slice has finished. */
  readonly progress?: ((bytes: number) => void) | undefined;
}

export interface BackupVerification {
  readonly segments: number;
  readonly bytes: number;
  /** Missing and corrupt objects. */
  readonly problems: readonly string[];
  /** False if the check stopped because of too many problems. */
  readonly isComplete: boolean;
}

type Cursor = Request<typeof VerifyBackup>["from"];

const ENABLE = "odradek.backup.enable";
const POLL_MS = 250;
const PROBLEMS_MAX = 1000;

/** Undefined if no live broker has backups enabled. It causes no request to the store. */
export async function describeBackups(cluster: Cluster): Promise<BackupStatus | undefined> {
  const coordinator = await cluster.persist(() => findCoordinator(cluster));
  return coordinator === undefined ? undefined : await readStatus(cluster);
}

/**
 * Resolves with a point that began after this call, so it first waits for one in progress. The
 * point is incomplete if it has an `exceptionCount`.
 */
export async function createBackup(
  cluster: Cluster,
  options: CreateBackupOptions = {},
): Promise<PointSummary> {
  const { isFull = false, progress, signal, stallMsMax = Infinity } = options;
  const checkProgress = progressCheck(cluster.clock, stallMsMax);
  const { nextId: pointId } = await readKnownStatus(cluster);
  for (;;) {
    const status = await readStatus(cluster);
    const point = status.points.find(({ id }) => id >= pointId);
    if (point !== undefined) {
      if (!isFull || point.uploadedBytes >= point.sizeBytes) return point;
      // The schedule or another caller has taken this id for an incremental point.
      return await createBackup(cluster, options);
    }
    progress?.(status);
    checkProgress(status);
    if (status.running === null && status.nextId > pointId) {
      throw new BrokerRefused("RESOURCE_NOT_FOUND", `Backup ${pointId} was cancelled`);
    }
    if (status.running === null) await send(cluster, AlterBackups, { pointId, isFull });
    await sleep(cluster.clock, POLL_MS, signal);
  }
}

/** Uploaded bytes are no progress, since each retry may discard them. */
function progressCheck(clock: Clock, stallMsMax: number): (status: BackupStatus) => void {
  let firstError = { step: "", atMs: 0 };
  return ({ running, problem }) => {
    if (!running?.isDelayed) return;
    const [step, atMs] = [`${running.id} ${running.completedPartitions}`, clock.monotonic()];
    if (step !== firstError.step) firstError = { step, atMs };
    if (atMs - firstError.atMs <= stallMsMax) return;
    const stall = `The backup has completed no partition for ${durationText(stallMsMax)}`;
    throw new Fault("network", `${stall}, and the cluster keeps retrying. ${problem}`);
  };
}

/** Deletes a complete point, or cancels one in progress. Its objects are swept later. */
export async function deleteBackup(cluster: Cluster, pointId: number): Promise<void> {
  const { points, running } = await readKnownStatus(cluster);
  if (running?.id !== pointId && !points.some(({ id }) => id === pointId)) {
    throw new BrokerRefused("RESOURCE_NOT_FOUND", `Backup ${pointId} does not exist`);
  }
  await send(cluster, AlterBackups, { pointId, isDeletion: true });
}

/** Retention and `deleteBackup` spare a point that is held. */
export async function holdBackup(
  cluster: Cluster,
  pointId: number,
  { holder = HOLDERS.operator, release = false }: HoldOptions = {},
): Promise<void> {
  const find = async (): Promise<PointSummary> => {
    const point = (await readKnownStatus(cluster)).points.find(({ id }) => id === pointId);
    if (point !== undefined) return point;
    throw new BrokerRefused("RESOURCE_NOT_FOUND", `Backup ${pointId} does not exist`);
  };
  // The coordinator ignores an unknown id.
  await find();
  await send(cluster, AlterBackups, { pointId, hold: release ? -1 : 1, holder });
  if (release || (await find()).holders.includes(holder)) return;
  const problem = `The coordinator has not held backup ${pointId}: check that it runs this release`;
  throw new BrokerRefused("UNSUPPORTED_VERSION", problem);
}

/** Ends the holds that a repair of the catalog has set. Returns the points that had no other. */
export async function releaseRecovered(cluster: Cluster): Promise<number[]> {
  // No point has this id. The request makes the coordinator read the repaired catalog.
  await send(cluster, AlterBackups, { pointId: 0 });
  const { points } = await readKnownStatus(cluster);
  await send(cluster, AlterBackups, { pointId: 0, hold: -1, holder: HOLDERS.repair });
  return points.filter(({ holders }) => holders.join() === HOLDERS.repair).map(({ id }) => id);
}

export function verifyBackup(
  cluster: Cluster,
  pointId: number,
  { isDeep, progress }: VerifyBackupOptions,
): Promise<BackupVerification> {
  return verifyInSlices((from) => send(cluster, VerifyBackup, { pointId, from, isDeep }), progress);
}

/** Adds up the slices of a verification, whether a broker or the caller reads the bucket. */
export async function verifyInSlices(
  verifyFrom: (cursor: Cursor) => Promise<Body<typeof VerifyBackup>>,
  progress?: VerifyBackupOptions["progress"],
): Promise<BackupVerification> {
  const total = { segments: 0, bytes: 0, problems: [] as string[] };
  let cursor: Cursor | null = { partition: 0, offset: 0 };
  while (cursor !== null && total.problems.length < PROBLEMS_MAX) {
    const slice = await verifyFrom(cursor);
    total.segments += slice.segments;
    total.bytes += slice.bytes;
    total.problems.push(...slice.problems);
    progress?.(slice.bytes);
    cursor = slice.next;
  }
  return { ...total, isComplete: cursor === null };
}

async function readStatus(cluster: Cluster): Promise<BackupStatus> {
  const response = await send(cluster, DescribeBackups, {});
  const { intervalMs, retentionMs, nextId, points, running, problem } = response;
  const { needsFullPoint, exceptions } = response;
  const schedule = { intervalMs, retentionMs, grace: response.grace };
  return { ...schedule, nextId, points, running, problem, needsFullPoint, exceptions };
}

function readKnownStatus(cluster: Cluster): Promise<BackupStatus> {
  return cluster.persist(async () => {
    const status = await readStatus(cluster);
    if (status.nextId === 0) throw new BrokerRefused("KAFKA_STORAGE_ERROR", status.problem);
    return status;
  });
}

function send<Api extends BackupApi>(
  cluster: Cluster,
  api: Api,
  request: RequestDraft<Api>,
): Promise<Response<Api>> {
  return cluster.persist(async () => {
    const node = await findCoordinator(cluster);
    if (node === undefined) {
      throw new BrokerRefused("INVALID_CONFIG", `Backups are off: set ${ENABLE} on all brokers`);
    }
    const link = await cluster.link({ node });
    const response = await link.ask(api, request, { isUnlisted: true });
    const { errorCode, errorMessage } = response as Response<typeof AlterBackups>;
    throwIfRefused(errorCode, errorMessage);
    return response;
  });
}

/** Uses only Kafka's APIs, because a broker closes the connection after an unknown request. */
async function findCoordinator(cluster: Cluster): Promise<number | undefined> {
  const { brokers } = await cluster.ask("any", Metadata, { topics: [] });
  if (brokers.length === 0) throw new BrokerRefused("COORDINATOR_NOT_AVAILABLE");
  for (const node of brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b)) {
    if (await hasBackupsEnabled(cluster, node)) return node;
  }
  return undefined;
}

/** It does not retry: after a failure, the caller must start from the brokers that are live. */
export function hasBackupsEnabled(cluster: Cluster, node: number): Promise<boolean> {
  return isEnabledOn(cluster, node, ENABLE);
}
