// Checks and prepares everything that a node needs before its threads start.

import { Fault, type Files, randomUuid, type Uuid } from "@odradek/base";
import { unusableDirectory } from "@odradek/broker";
import { heldPartition, lostMetadataFault } from "@odradek/controller/quorum/history/lost_metadata";
import { mayBeFromKafka, readIdentity, recoverMoves } from "@odradek/log/directories/mod";
import { type WatchedDirectory, watchedDirectory } from "@odradek/log/watch/directory_operations";
import { ConnectionLimitsReader, type NodeConfig, nodeTls } from "@odradek/metadata/configs/mod";
import { readObjectStore } from "@odradek/metadata/configs/node/object_store";
import type { Logger } from "@odradek/network";
import {
  lockDirectories,
  lockUsable,
  openDirectories,
  type OpenedDirectories,
} from "./directories.ts";
import { bootstrapsElsewhere } from "./formatting/bootstrap_server.ts";
import { askEpochAsNode, beginsQuorum } from "./formatting/first_quorum.ts";
import { checkFormatted, firstMetadataOf, isOwnQuorum } from "./formatting/first_start.ts";
import { readFirstUsers } from "./formatting/first_users.ts";
import { type FirstMetadata, formatDirectories } from "./formatting/format.ts";
import { directoriesOf, readIdentities } from "./formatting/identities.ts";
import { askAsNode, idInQuorum } from "./formatting/joined_cluster.ts";
import { findPlaces, type Places } from "./places.ts";
import { formerMetadataDir, moveMetadata } from "./formatting/moved_metadata.ts";
import type { NodePorts } from "./ports.ts";

export interface Prepared {
  readonly clusterId: string;
  /** The id of this process's life as a broker. */
  readonly incarnationId: Uuid;
  readonly places: Places;
  readonly opened: OpenedDirectories;
  /** The log directories and the metadata directory, each once. */
  readonly watched: readonly WatchedDirectory[];
}

export interface PrepareOptions {
  readonly ports: NodePorts;
  /** The number of reactors that will listen. */
  readonly reactors: number;
  readonly logger: Logger;
  /** The metadata for empty directories. Default: as the configuration allows. */
  readonly first?: FirstMetadata | undefined;
  /** Called when the directory of the metadata log is locked and formatted. */
  readonly locked?: () => void;
}

/** Throws Fault, with the remedy, if something is missing or belongs to another node. */
export async function prepare(
  node: NodeConfig,
  { ports, reactors, logger, first: given, locked }: PrepareOptions,
): Promise<Prepared> {
  const { clock, files, random, transport } = ports;
  if (node.roles.broker) await checkKafkaDirectories(node, files);
  const usable = await usableOf(node, files, logger);
  if (locked !== undefined && await isFormattedFor(node, files)) locked();
  await checkHosts(node, ports);
  if (nodeTls(node).length > 0) {
    const { checkOwnCertificates } = await import("./security/own_certificates.ts");
    await checkOwnCertificates(node, files, clock.now());
  }
  const places = await findPlaces(node, transport, reactors);
  const endpoints = places.controllers.map(({ name, advertised }) => ({ ...advertised, name }));
  const found = await readIdentities(usable, files);
  checkFormatted(usable, found);
  const asking = { transport, files, logger, clock };
  const probing = { ...asking, ask: askEpochAsNode(node, asking) };
  const isNew = given === undefined && !found.has(node.metadataLogDir);
  const begins = isNew && found.size === 0 && await beginsQuorum(node, endpoints, probing);
  const mayBeOwn = isOwnQuorum(node, endpoints);
  const former = await formerMetadataDir(usable, { files, isAlone: mayBeOwn });
  const isOwn = mayBeOwn &&
    !(isNew && await bootstrapsElsewhere(node, places.controllers, probing));
  const first = given ?? firstMetadataOf(node, endpoints, { found, isAlone: begins || isOwn });
  const users = found.has(node.metadataLogDir) ? [] : await readFirstUsers(node, files);
  const own = [...found.values()][0]?.clusterId ?? node.clusterId;
  const ask = askAsNode(node, asking);
  if (isOwn && former === undefined) await checkNewCluster(usable, found, files);
  const known = isOwn ? undefined : await idInQuorum(node, own, { files, ask });
  const { clusterId, directories, fresh } = await formatDirectories(
    usable,
    { ...first, records: [...first.records, ...users], clusterId: known },
    ports,
  );
  if (former !== undefined) {
    logger.info(`Moving the metadata log in "${former}" to "${node.metadataLogDir}"`);
    await moveMetadata(files, former, node.metadataLogDir);
  }
  locked?.();
  if (fresh.length > 0) logger.info(`Formatted ${fresh.join(", ")} for cluster ${clusterId}`);
  const incarnationId = randomUuid(random);
  const incoming = await recoverMoves({
    files,
    random,
    logDirectories: usable.logDirs,
    isPartial: usable.logDirs.length < node.logDirs.length,
    warn: (line) => logger.warn(line),
  });
  const copyTimeMs = readObjectStore(node.config) && clock.now();
  const opened = await openDirectories(files, directories, { ...usable, incoming, copyTimeMs });
  const missing = node.logDirs.filter((path) => !usable.logDirs.includes(path))
    .map((path) => unusableDirectory(path, randomUuid(random)));
  const previousBrokerEpoch = missing.length > 0 ? -1 : opened.previousBrokerEpoch;
  const paths = new Set([...opened.logs, opened.metadata.directory].map(({ path }) => path));
  const watched = [...paths].map((path) => watchedDirectory(path, reactors));
  const all = { ...opened, logs: [...opened.logs, ...missing], previousBrokerEpoch };
  return { clusterId, incarnationId, places, opened: all, watched };
}

/** The number of replicas in the log directories. Call it before the broker starts. */
export function storedReplicas({ logs }: OpenedDirectories): number {
  return logs.reduce((sum, { replicas }) => sum + replicas.size, 0);
}

/** Fails before a mount point is formatted. The quorum checks a formatted directory itself. */
async function checkNewCluster(
  node: NodeConfig,
  found: ReadonlyMap<string, unknown>,
  files: Files,
): Promise<void> {
  const partition = found.has(node.metadataLogDir) ? undefined : await heldPartition(node, files);
  if (partition !== undefined) throw lostMetadataFault(node.metadataLogDir, partition);
}

/** Throws Fault "configuration" if Kafka has left replicas of tiered topics. */
async function checkKafkaDirectories(node: NodeConfig, files: Files): Promise<void> {
  const isFromKafka = (path: string): boolean => {
    try {
      return mayBeFromKafka(files, path);
    } catch (error) {
      // `lockUsable` reports the directory.
      if (error instanceof Fault) return false;
      throw error;
    }
  };
  if (!node.logDirs.some(isFromKafka)) return;
  const { checkTieredReplicas } = await import("./formatting/tiered_replicas.ts");
  await checkTieredReplicas(node, files);
}

/** Whether the directory of the metadata log is that of this node, and not another one's. */
async function isFormattedFor({ nodeId, metadataLogDir }: NodeConfig, files: Files) {
  const identity = await readIdentity(files, metadataLogDir).catch(() => undefined);
  return identity?.nodeId === nodeId;
}

/** Throws Fault "configuration" if a host in `max.connections.per.ip.overrides` has no address. */
async function checkHosts({ config }: NodeConfig, { lookup }: NodePorts): Promise<void> {
  const warn = (): void => undefined;
  await new ConnectionLimitsReader({ config: () => config, lookup, warn }).start();
}

/** The configuration without the log directories whose disks have failed. */
async function usableOf(node: NodeConfig, files: Files, logger: Logger): Promise<NodeConfig> {
  if (node.roles.broker) {
    const logDirs = await lockUsable(files, node, logger);
    return { ...node, logDirs };
  }
  await lockDirectories(files, directoriesOf(node));
  return node;
}
