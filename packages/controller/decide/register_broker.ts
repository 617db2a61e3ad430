// A broker process has started and wants to belong to the cluster. It begins fenced: it leads
// nothing until it has caught up with the metadata.

import { type NodeId, safeInteger, type Uuid, uuidToBytes } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { BrokerRegistrationRequest } from "@odradek/protocol/messages/broker_registration";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecord, MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import {
  applyRecord,
  type BrokerImage,
  type ClusterImage,
  EXTENSIONS_FEATURE,
  hasDirectories,
  METADATA_VERSION,
  recordVersion,
} from "@odradek/metadata";
import { isUnsupportedRelease, UPGRADE_RULE } from "@odradek/metadata/compatibility";
import { withFlushHistory } from "../elections/flush_history.ts";
import type { SessionKey } from "../sessions/broker_sessions.ts";
import { registeredMinIsrRecords } from "./cluster_min_isr.ts";
import type { Circumstances, SlicedDecision } from "./decision.ts";
import { earlyTopicGrowth } from "./early_topics.ts";
import { type ElectionGround, keepsEligible } from "./election_rules.ts";
import { staticCompactionRecords } from "./extensions/disabled_compaction.ts";
import { checkRegistration } from "./extensions/nodes.ts";
import { recordsWithoutBroker, recordsWithoutContent } from "./leaders.ts";
import { checkBrokerStore } from "./tiering/nodes.ts";

/** What is known of the sessions of brokers. */
export interface KnownSessions {
  /** It is heard, on a connection that still is. */
  isAlive(key: SessionKey): boolean;
  /** It has not been heard for too long. */
  isOver(key: SessionKey): boolean;
}

export interface RegistrationCircumstances extends Circumstances {
  readonly sessions: KnownSessions;
}

/** The reply is the broker's epoch. */
export function* decideRegisterBroker(
  next: ClusterImage,
  request: BrokerRegistrationRequest,
  { clusterId, config, nextOffset, now, sessions }: RegistrationCircumstances,
): SlicedDecision<number> {
  checkCluster(request, clusterId);
  if (request.isMigratingZkBroker) {
    const why = `Broker ${request.brokerId} uses ZooKeeper: complete the migration to KRaft first`;
    throw new Refusal("BROKER_ID_NOT_REGISTERED", why);
  }
  if (hasDirectories(next)) checkDirectories(next, request);
  checkFeatures(next, request);
  const id = request.brokerId as NodeId;
  const known = next.brokers.get(id);
  if (known?.incarnationId === request.incarnationId) {
    return { records: moreOf(next, known, request), reply: known.epoch };
  }
  checkReleases(next, request, sessions);
  checkRegistration(next, { id, features: request.features });
  checkBrokerStore(next, request, config);
  if (known !== undefined) checkOldLife(known, request, sessions);
  const { features } = request;
  const minIsr = registeredMinIsrRecords(next, { id, features, previous: known?.features });
  const fencing = yield* endOfOldLife({ image: next, config }, request, known);
  const marks = yield* staticCompactionRecords(next, known, request.features);
  const brokerEpoch = nextOffset + fencing.length + marks.length;
  const registration: MetadataRecordDraft = {
    type: "RegisterBrokerRecord",
    brokerId: request.brokerId,
    incarnationId: request.incarnationId,
    brokerEpoch: BigInt(brokerEpoch),
    endPoints: request.listeners,
    features: yield* withFlushHistory(next, request),
    rack: request.rack,
    fenced: true,
    inControlledShutdown: false,
    logDirs: hasDirectories(next) ? request.logDirs : [],
  };
  const growth = known === undefined
    ? yield* earlyTopicGrowth(withRecord(next, registration), id, { config, now })
    : [];
  const records = [...fencing, ...marks, registration, ...minIsr, ...growth];
  return { records, reply: brokerEpoch };
}

function withRecord(image: ClusterImage, draft: MetadataRecordDraft): ClusterImage {
  const version = recordVersion(draft.type, image);
  return applyRecord(image, { version, ...draft } as MetadataRecord);
}

/** Whoever has registered before the cluster kept log directories does so again (KIP-858). */
function moreOf(
  next: ClusterImage,
  { id, epoch, directories }: BrokerImage,
  { logDirs }: BrokerRegistrationRequest,
): MetadataRecordDraft[] {
  if (!hasDirectories(next) || directories.length > 0) return [];
  const which = { brokerId: id, brokerEpoch: BigInt(epoch) };
  return [{ type: "BrokerRegistrationChangeRecord", ...which, logDirs }];
}

/**
 * A new incarnation: whatever the old one led, it leads no more. If it does not name the old one's
 * epoch, its disk may not have what that one had, and it is not eligible to lead either (KIP-966).
 */
function* endOfOldLife(
  ground: ElectionGround,
  { brokerId, previousBrokerEpoch }: BrokerRegistrationRequest,
  known: BrokerImage | undefined,
): Steps<MetadataRecordDraft[]> {
  const id = brokerId as NodeId;
  const isClean = known !== undefined && safeInteger(previousBrokerEpoch) === known.epoch;
  if (known === undefined && !keepsEligible(ground.image)) return [];
  return yield* isClean ? recordsWithoutBroker(ground, id) : recordsWithoutContent(ground, id);
}

/**
 * Two processes must not be one broker. The old one is gone if its connection is and the new one
 * has its directories, which nobody else can have opened; or if its session is over.
 */
function checkOldLife(
  { id, epoch, directories }: BrokerImage,
  { logDirs }: BrokerRegistrationRequest,
  sessions: KnownSessions,
): void {
  const key = { id, epoch };
  const hasItsDirectories = directories.length === 0 ||
    directories.some((directory) => logDirs.includes(directory));
  if (sessions.isOver(key) || (hasItsDirectories && !sessions.isAlive(key))) return;
  throw new Refusal(
    "DUPLICATE_BROKER_REGISTRATION",
    `Another running broker has id ${id}: give this one a different node.id`,
  );
}

/** Only running brokers count: a stopped cluster keeps the registrations of its last release. */
function checkReleases(
  { brokers }: ClusterImage,
  { brokerId, features }: BrokerRegistrationRequest,
  sessions: KnownSessions,
): void {
  const level = features.find(({ name }) => name === EXTENSIONS_FEATURE)?.maxSupportedVersion;
  const isOldPeer = ({ id, epoch, features }: BrokerImage): boolean =>
    id !== brokerId &&
    isUnsupportedRelease(features.get(EXTENSIONS_FEATURE)?.max) &&
    sessions.isAlive({ id, epoch });
  const old = isUnsupportedRelease(level) ? brokerId : brokers.values().find(isOldPeer)?.id;
  if (old === undefined) return;
  throw new Refusal(
    "INVALID_REGISTRATION",
    `Broker ${brokerId} cannot register, because broker ${old} runs a release before 0.5.0: ` +
      UPGRADE_RULE,
  );
}

function checkCluster({ brokerId, clusterId }: BrokerRegistrationRequest, own: string): void {
  if (clusterId === own) return;
  throw new Refusal(
    "INCONSISTENT_CLUSTER_ID",
    `Broker ${brokerId} belongs to cluster ${clusterId}, but this cluster is ${own}`,
  );
}

function checkDirectories(
  { brokers }: ClusterImage,
  { brokerId, logDirs }: BrokerRegistrationRequest,
): void {
  const refuse = (what: string): never => {
    throw new Refusal("INVALID_REGISTRATION", `Broker ${brokerId} tried to register ${what}`);
  };
  if (logDirs.length === 0) refuse("no log directory");
  if (logDirs.some(isReserved)) refuse("a log directory with a reserved id");
  if (new Set(logDirs).size < logDirs.length) refuse("a log directory twice");
  // Kafka's controllers exit when they replay a directory that has two brokers. A stored
  // registration can have such a directory, so a broker keeps those that it has registered.
  const own = brokers.get(brokerId as NodeId)?.directories ?? [];
  const added = logDirs.filter((directory) => !own.includes(directory));
  for (const { id, directories } of added.length === 0 ? [] : brokers.values()) {
    const taken = added.find((directory) => directories.includes(directory));
    if (taken === undefined) continue;
    refuse(
      `log directory ${taken}, which belongs to broker ${id}: ` +
        `format a new directory, or unregister broker ${id} if it is permanently gone`,
    );
  }
}

/** The lowest hundred stand for directories that are lost, not assigned and so on (KIP-858). */
function isReserved(directoryId: Uuid): boolean {
  const bytes = uuidToBytes(directoryId);
  return bytes.subarray(0, 15).every((byte) => byte === 0) && (bytes[15] ?? 0) < RESERVED_IDS;
}

const RESERVED_IDS = 100;

function checkFeatures(
  next: ClusterImage,
  { brokerId, features }: BrokerRegistrationRequest,
): void {
  if (!features.some(({ name }) => name === METADATA_VERSION)) {
    const why = `Broker ${brokerId} tried to register without its range of ${METADATA_VERSION}`;
    throw new Refusal("INVALID_REGISTRATION", why);
  }
  for (const [name, level] of next.features) {
    const range = features.find((feature) => feature.name === name);
    const min = range?.minSupportedVersion ?? 0;
    const max = range?.maxSupportedVersion ?? 0;
    if (level >= min && level <= max) continue;
    throw new Refusal(
      "UNSUPPORTED_VERSION",
      `Broker ${brokerId} supports ${name} ${min} to ${max}, but the cluster uses ${level}`,
    );
  }
}

/** The epoch that a request names must be that of the broker's registration. */
export function checkBrokerEpoch(next: ClusterImage, id: number, epoch: bigint): void {
  const broker = next.brokers.get(id as NodeId);
  if (broker === undefined) {
    throw new Refusal("STALE_BROKER_EPOCH", `No broker registration found for broker id ${id}`);
  }
  if (broker.epoch === safeInteger(epoch)) return;
  throw new Refusal("STALE_BROKER_EPOCH", `Broker ${id} has epoch ${broker.epoch}, not ${epoch}`);
}
