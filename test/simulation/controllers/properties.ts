// The configuration of three controllers and three brokers, by chance where it matters. Who votes
// stands in it for ever, or may change (KIP-853): then there is a fourth controller.

import { nodeId, type Random, randomUuid, type Uuid } from "@odradek/base";
import { freshFeatures } from "@odradek/controller/decide/bootstrap";
import type { FirstMetadata } from "@odradek/node/formatting/format";
import { propertiesText } from "../node/properties.ts";
import { between } from "../workload/chances.ts";

/** That vote at first. */
export const CONTROLLERS: readonly number[] = [1, 2, 3];
export const BROKERS: readonly number[] = [4, 5, 6];
/** Does not vote at first. */
export const SPARE = 7;
export const CONTROLLER_PORT = 9093;
export const SESSION_MS = 9000;
export const HEARTBEAT_MS = 3000;
/** After so long without a word of it, a leader is missed. */
export const FETCH_TIMEOUT_MS = 3000;

const LISTENER = "CONTROLLER";
/** Of a listener that a controller has in some of its lives: voters must hear of that. */
const SECOND_PORT = 9094;
/** Keeps only seconds of the metadata log, so that a node needs a snapshot after most outages. */
const SHORT_LOG = {
  "metadata.log.segment.ms": 2000,
  "metadata.log.max.record.bytes.between.snapshots": 500,
  "metadata.max.retention.bytes": 1000,
};

export function hostOf(id: number): string {
  return `node-${id}`;
}

/** The node that runs on a machine. */
export function idOf(host: string): number {
  return Number(host.slice(hostOf(0).length - 1));
}

export function isController(id: number): boolean {
  return id === SPARE || CONTROLLERS.includes(id);
}

export interface Plan {
  readonly controllers: readonly number[];
  /** By controller, the directory that it votes with. Absent: nobody comes or goes. */
  readonly directories?: ReadonlyMap<number, Uuid>;
  /** The spare one asks to vote whenever it does not. */
  readonly isJoining: boolean;
  /** Of a node, as in server.properties, for its next life. */
  readonly propertiesOf: (id: number) => string;
  /** What a node's directories are formatted with; undefined: it knows that itself. */
  readonly firstOf: (id: number) => FirstMetadata | undefined;
}

export function planOf(random: Random): Plan {
  const isChanging = random.below(2) === 0;
  const isJoining = isChanging && random.below(2) === 0;
  const controllers = isChanging ? [...CONTROLLERS, SPARE] : CONTROLLERS;
  const shared = sharedProperties(random);
  const addresses = controllers.map((id) => `${hostOf(id)}:${CONTROLLER_PORT}`);
  const text = (own: Readonly<Record<string, string | number | boolean>>): string =>
    propertiesText({ ...shared, ...own });
  if (!isChanging) {
    const voters = addresses.map((address, i) => `${controllers[i]}@${address}`).join(",");
    const propertiesOf = (id: number): string =>
      text({ ...rolesOf(id, false), "controller.quorum.voters": voters });
    return { controllers, isJoining, propertiesOf, firstOf: () => undefined };
  }
  const directories = new Map(controllers.map((id) => [id, randomUuid(random)]));
  return {
    controllers,
    directories,
    isJoining,
    propertiesOf: (id) =>
      text({
        ...rolesOf(id, random.below(4) === 0),
        "controller.quorum.bootstrap.servers": addresses.join(","),
        "controller.quorum.auto.join.enable": isJoining && id === SPARE,
      }),
    firstOf: (id) => firstMetadata(directories, id),
  };
}

function sharedProperties(random: Random) {
  const properties = {
    "cluster.id": "AAAAAAAAQACAAAAAAAAAAQ",
    "log.dirs": "/data",
    "broker.session.timeout.ms": SESSION_MS,
    "broker.heartbeat.interval.ms": HEARTBEAT_MS,
    // Of one node that is away, and of a quorum without leader, all others ask so often.
    "controller.quorum.retry.backoff.ms": between(random, 100, 500),
    "controller.quorum.fetch.timeout.ms": FETCH_TIMEOUT_MS,
    "controller.quorum.request.timeout.ms": between(random, 2500, 4000),
    "controller.quorum.fetch.snapshot.max.bytes": between(random, 40, 400),
    "metadata.log.segment.ms": between(random, 5000, 60_000),
    "metadata.log.max.record.bytes.between.snapshots": between(random, 4000, 50_000),
    "metadata.log.max.snapshot.interval.ms": between(random, 20_000, 120_000),
    "metadata.max.retention.bytes": between(random, 5000, 50_000),
    "metadata.max.idle.interval.ms": between(random, 4000, 20_000),
    "internal.metadata.log.segment.bytes": between(random, 4000, 100_000),
  };
  // Derived from another value, because one more draw would change the history of every seed.
  const hasShortLog = properties["internal.metadata.log.segment.bytes"] % 4 === 0;
  return hasShortLog ? { ...properties, ...SHORT_LOG } : properties;
}

function rolesOf(id: number, hasSecond: boolean) {
  const host = hostOf(id);
  if (!isController(id)) {
    const listeners = `PLAINTEXT://${host}:9092`;
    return { "node.id": id, "process.roles": "broker", listeners, ...namesOf(LISTENER) };
  }
  const listeners = `${LISTENER}://${host}:${CONTROLLER_PORT}`;
  const own = { "node.id": id, "process.roles": "controller" };
  if (!hasSecond) return { ...own, listeners, ...namesOf(LISTENER) };
  const both = `${listeners},SECOND://${host}:${SECOND_PORT}`;
  return { ...own, "listeners": both, ...namesOf(`${LISTENER},SECOND`) };
}

function namesOf(names: string) {
  return {
    "controller.listener.names": names,
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECOND:PLAINTEXT",
  };
}

/** As by `storage format --initial-controllers`, or --no-initial-controllers. */
function firstMetadata(
  directories: ReadonlyMap<number, Uuid>,
  id: number,
): FirstMetadata | undefined {
  const directoryId = directories.get(id);
  if (directoryId === undefined) return undefined;
  const voters = CONTROLLERS.map((voter) => ({
    id: nodeId(voter),
    directoryId: directories.get(voter) as Uuid,
    endpoints: [{ name: LISTENER, host: hostOf(voter), port: CONTROLLER_PORT }],
  }));
  return {
    records: freshFeatures(),
    voters: () => id === SPARE ? null : voters,
    directoryId,
  };
}
