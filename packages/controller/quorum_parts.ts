// Opens the parts of this node's replica of the metadata log, and ties them together.

import { type Epoch, METADATA_TOPIC, offset, randomUuid, reason, type Uuid } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { ClusterImage, EndpointImage } from "@odradek/metadata";
import { type NodeConfig, readLogins, type ResolvedConfig } from "@odradek/metadata/configs/mod";
import { isScramMechanism, type ThreadTls } from "@odradek/network";
import type { ElectionState, LogPrefix, VoterHistory } from "@odradek/raft";
import { ClusterBalancer } from "./balancer/balancer.ts";
import type { Committed } from "./committed.ts";
import {
  type ControllerIdentity,
  type ControllerPlace,
  liveConfig,
  makeController,
  makeFencing,
  makeIdleRecords,
  makeReplicas,
  makeTls,
  type MetadataReplicaOptions,
  quorumOptions,
  snapshotLimits,
} from "./configured_parts.ts";
import type { Controller } from "./controller.ts";
import { LogComparisons } from "./elections/log_comparisons.ts";
import type { IdleRecords } from "./idle_records.ts";
import { openMetadataLog } from "./metadata_log.ts";
import { PeriodicDecisions } from "./periodic_decisions.ts";
import { firstVoters } from "./quorum/first_voters.ts";
import { CommitMark } from "./quorum/history/commit_mark.ts";
import { lacksMetadata } from "./quorum/history/election_hold.ts";
import { heldPartition, lostMetadataFault } from "./quorum/history/lost_metadata.ts";
import { storeStaticVoters } from "./quorum/history/static_voters.ts";
import { Quorum } from "./quorum/quorum.ts";
import { readQuorumState } from "./quorum/quorum_state_file.ts";
import type { ReplicaLinks } from "./quorum/replicas.ts";
import {
  type StoredConfigs,
  storedConfigs,
  withStoredConfigs,
} from "./snapshots/stored_configs.ts";
import { type StoredUsers, storedUsers } from "./snapshots/stored_users.ts";
import { VoterChanges } from "./quorum/voter_changes.ts";
import type { Fencing } from "./sessions/fencing.ts";
import { type BootstrapState, readBootstrap } from "./snapshots/bootstrap.ts";
import { clean } from "./snapshots/clean.ts";
import { type LoadedSnapshot, loadNewestSnapshot } from "./snapshots/load.ts";
import { Snapshots } from "./snapshots/snapshots.ts";

export interface Parts {
  readonly controller: Controller;
  readonly fencing: Fencing;
  readonly comparisons: LogComparisons;
  readonly periodic: PeriodicDecisions;
  readonly balancer: ClusterBalancer;
  readonly idleRecords: IdleRecords;
  readonly quorum: Quorum;
  readonly replicas: ReplicaLinks;
  readonly tls: ThreadTls<ResolvedConfig>;
  /** The image whose dynamic configs the listeners and the outgoing connections use. */
  readonly configImage: () => ClusterImage;
  readonly voterChanges: VoterChanges;
  readonly snapshots: Snapshots;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  /** Undefined if no listener of this controller uses SCRAM. */
  readonly users: StoredUsers | undefined;
}

/** By their numbers in registrations. */
const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

/** Reads what is on disk, and removes old snapshots. Nothing runs yet. */
export async function openParts(
  options: MetadataReplicaOptions,
  places: readonly ControllerPlace[],
): Promise<Parts> {
  const { node, directoryId, metadataLogDir, files, clock, jobs, logger, random } = options;
  const directory = `${metadataLogDir}/${METADATA_TOPIC}-0`;
  const warn = (message: string): void => logger.warn(message);
  const newest = await loadNewestSnapshot({ files, clock }, directory, warn);
  const log = await openMetadataLog(
    { directory, config: node.config, wasClean: options.wasClean, snapshot: newest },
    { files, clock, jobs },
  );
  const bootstrap = await readBootstrap({ files, metadataLogDir, log, newest });
  const { loaded, formatted } = bootstrap;
  if (!bootstrap.needsRepair) await markVerified(bootstrap, options);
  const endpoints = places.map(endpointOf);
  const identity = { incarnationId: randomUuid(random), endpoints };
  const voters = await firstVoters({ node, directoryId, endpoints, loaded, log, files, warn });
  await clean({ files, clock, log, limits: snapshotLimits(node) }).catch((error: unknown) =>
    warn(`Cannot remove old metadata snapshots: ${reason(error)}`),
  );
  const orphan = await orphanOf(options, log, voters);
  const stored = await readQuorumState(files, directory);
  // Epoch 0 would confirm to another controller that it may bootstrap a new quorum.
  const persisted = orphan && stored.epoch === 0 ? { ...stored, epoch: 1 as Epoch } : stored;
  const dataDirectories = witnessDirectories(node);
  const onCaughtUp = () => storeStaticVoters(voters.latest, { node, log, files, warn });
  const mark = await CommitMark.open({ log, dataDirectories, onCaughtUp, files, clock, logger });
  const found = { loaded, log, mark, voters, persisted, bootstrap, orphan };
  const users = places.some((place) => takesScram(node, place))
    ? await storedUsers({ loaded, log, formatted })
    : undefined;
  const protocols = [node.controllerProtocol, ...places.map((place) => place.securityProtocol)];
  const isSecured = protocols.some((protocol) => protocol !== "PLAINTEXT");
  const configs = isSecured ? await storedConfigs(found) : undefined;
  const tied = tie(options, identity, { ...found, configs });
  const comparisons = new LogComparisons({ controller: tied.controller, clock, logger });
  return { ...tied, ...identity, users, comparisons };
}

/** Only a combined node has both a vote and data volumes. */
function witnessDirectories({ roles, logDirs, metadataLogDir }: NodeConfig): string[] {
  return roles.controller && roles.broker ? logDirs.filter((dir) => dir !== metadataLogDir) : [];
}

/** A partition beside a controller's empty metadata log. Throws Fault if it is the only voter. */
async function orphanOf(
  { node, metadataLogDir, directoryId, files }: MetadataReplicaOptions,
  log: PartitionLog,
  voters: VoterHistory,
): Promise<string | undefined> {
  if (!node.roles.controller || !lacksMetadata(log)) return undefined;
  const partition = await heldPartition(node, files);
  const isAlone = voters.latest.isOnlyVoter({ id: node.nodeId, directoryId });
  if (partition === undefined || !isAlone) return partition;
  await log.close();
  throw lostMetadataFault(metadataLogDir, partition);
}

/** Without the mark, a later start only repeats the check or the repair. */
function markVerified(
  bootstrap: BootstrapState,
  { logger }: MetadataReplicaOptions,
): Promise<void> {
  if (bootstrap.needsRepair) {
    logger.info("Appended the feature levels and SCRAM users, which brokers may have lacked");
  }
  return bootstrap.markVerified().catch((error: unknown) => {
    logger.warn(`Cannot mark the bootstrap records as verified: ${reason(error)}`);
  });
}

/** Whether clients of a listener may log in by SCRAM. Throws Fault "configuration". */
function takesScram({ config, loginSources }: NodeConfig, place: ControllerPlace): boolean {
  const { mechanisms = [] } = readLogins({ ...loginSources, config }, place) ?? {};
  return mechanisms.some(({ name }) => isScramMechanism(name));
}

interface StoredMetadata {
  readonly loaded: LoadedSnapshot | undefined;
  readonly log: PartitionLog;
  readonly mark: CommitMark;
  readonly voters: VoterHistory;
  readonly persisted: ElectionState;
  readonly bootstrap: BootstrapState;
  readonly orphan: string | undefined;
  /** Undefined: no controller listener has TLS or SASL. */
  readonly configs: StoredConfigs | undefined;
}

/** Makes parts that call each other: none does before all are there. */
function tie(
  options: MetadataReplicaOptions,
  identity: ControllerIdentity,
  { loaded, log, mark, voters, persisted, bootstrap, orphan, configs }: StoredMetadata,
): Omit<Parts, keyof ControllerIdentity | "users" | "comparisons"> {
  const { files, clock, logger } = options;
  const { config } = options.node;
  const activity = (isActive: boolean): void => {
    fencing.activity(isActive, quorum.lastFollowed);
    // If this node is elected again, it is its own predecessor.
    if (isActive) quorum.lastFollowed = undefined;
    if (isActive) void markVerified(bootstrap, options);
    for (const task of [periodic, balancer, idleRecords]) task.activity(isActive);
  };
  const controller = makeController(options, identity, { bootstrap, activity });
  const image = () => controller.image;
  const configImage = () => withStoredConfigs(controller.image, configs);
  const tls = makeTls(options, configImage);
  const fencing: Fencing = makeFencing(options, controller, tls);
  const periodic = new PeriodicDecisions({ controller, config, clock, logger });
  const live = liveConfig(options.node, image);
  const balancer = new ClusterBalancer({ controller, config: live, clock, logger });
  const idleRecords = makeIdleRecords(options, controller, () => quorum.endOffset);
  const snapshots: Snapshots = new Snapshots({
    limits: snapshotLimits(options.node),
    log,
    files,
    clock,
    committed: () => controller.committedState,
    taken: ({ endOffset, epoch }) =>
      quorum.snapshotTaken({ endOffset: offset(endOffset), epoch: epoch as Epoch }),
    warn: (message) => logger.warn(message),
  });
  const known = { endpoints: identity.endpoints, voters: () => quorum.state.voters, tls };
  const replicas: ReplicaLinks = makeReplicas(options, { ...known, image: configImage });
  const quorum: Quorum = new Quorum({
    ...quorumOptions(options, voters),
    persisted,
    orphan,
    log,
    mark,
    image,
    replicas,
    snapshot: prefixOf(loaded),
    appliedEndOffset: loaded?.endOffset ?? log.logStartOffset,
    listener: listening({ controller, snapshots, fencing }, mark),
  });
  controller.attach(quorum);
  if (loaded !== undefined) {
    controller.restore(loaded, loaded.state);
    snapshots.restored(loaded);
  }
  const voterChanges = makeVoterChanges(options, { quorum, replicas });
  const deciding = { controller, periodic, balancer, fencing, idleRecords };
  return { ...deciding, quorum, replicas, tls, configImage, snapshots, voterChanges };
}

function makeVoterChanges(
  { node, clock }: MetadataReplicaOptions,
  { quorum, replicas }: Pick<Parts, "quorum" | "replicas">,
): VoterChanges {
  return new VoterChanges({
    quorum,
    versionsOf: (address) => replicas.versionsOf(address),
    listenerName: node.controllerListenerNames[0] ?? "CONTROLLER",
    clock,
    timeoutMs: node.config.value("controller.quorum.request.timeout.ms"),
    fetchTimeoutMs: node.config.value("controller.quorum.fetch.timeout.ms"),
  });
}

/** Tells the controller first, since the others look at its image. */
function listening(
  { controller, snapshots, fencing }: Pick<Parts, "controller" | "snapshots" | "fencing">,
  mark: CommitMark,
): Committed {
  return {
    *committed(bytes, endOffset) {
      yield* controller.committed(bytes, endOffset);
      mark.follow(bytes);
      snapshots.follow(bytes);
      fencing.follow();
    },
    restored: (snapshot) => {
      controller.restored(snapshot);
      snapshots.restored(snapshot);
    },
    leads: (epoch) => controller.leads(epoch),
  };
}

function endpointOf({ name, advertised, securityProtocol }: ControllerPlace): EndpointImage {
  const { host, port } = advertised;
  return { name, host, port, securityProtocol: PROTOCOLS.indexOf(securityProtocol) };
}

/** Undefined for a snapshot without records: it has only what the quorum was formatted with. */
function prefixOf(loaded: LoadedSnapshot | undefined): LogPrefix | undefined {
  if (loaded === undefined || loaded.endOffset === 0) return undefined;
  return { endOffset: offset(loaded.endOffset), epoch: loaded.epoch as Epoch };
}
