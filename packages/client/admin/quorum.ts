// Describes and changes the quorum of controllers, and the cluster's finalized features.

import { addressText, METADATA_TOPIC, safeInteger, type Uuid } from "@odradek/base";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { AddRaftVoter } from "@odradek/protocol/messages/add_raft_voter";
import { DescribeQuorum } from "@odradek/protocol/messages/describe_quorum";
import { RemoveRaftVoter } from "@odradek/protocol/messages/remove_raft_voter";
import { UnregisterBroker } from "@odradek/protocol/messages/unregister_broker";
import { UnregisterController } from "@odradek/protocol/messages/unregister_controller";
import { UpdateFeatures } from "@odradek/protocol/messages/update_features";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Connections } from "../cluster/connections.ts";
import { validateOnlyNames } from "../options/admin_names.ts";
import { checkOptions } from "../options/check_options.ts";
import { noAnswer, throwIfRefused } from "../refused.ts";

export interface QuorumReplica {
  readonly id: number;
  /** All zeros if unknown. */
  readonly directoryId: Uuid;
  readonly endOffset: number;
  /** Time of the replica's last fetch, in epoch ms; undefined if unknown. */
  readonly fetchedAtMs: number | undefined;
  /** Time when the replica was last caught up, in epoch ms; undefined if unknown. */
  readonly caughtUpAtMs: number | undefined;
}

export interface DescribedQuorum {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly voters: readonly QuorumReplica[];
  readonly observers: readonly QuorumReplica[];
  /** Listeners by node id, each as `CONTROLLER://host:port`. Some nodes may be missing. */
  readonly endpoints: ReadonlyMap<number, readonly string[]>;
}

type Partition = Response<typeof DescribeQuorum>["topics"][number]["partitions"][number];

export function describeQuorum(cluster: Connections): Promise<DescribedQuorum> {
  return cluster.persist(async () => {
    const topics = [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
    const answer = await cluster.ask("any", DescribeQuorum, { topics });
    throwIfRefused(answer.errorCode, answer.errorMessage);
    const told = answer.topics[0]?.partitions[0];
    if (told === undefined) throw noAnswer();
    throwIfRefused(told.errorCode, told.errorMessage);
    return {
      leaderId: told.leaderId,
      leaderEpoch: told.leaderEpoch,
      highWatermark: safeInteger(told.highWatermark),
      voters: told.currentVoters.map(replica),
      observers: told.observers.map(replica),
      endpoints: new Map(answer.nodes.map(({ nodeId, listeners }) => [
        nodeId,
        listeners.map((one) => `${one.name}://${addressText(one)}`),
      ])),
    };
  });
}

function replica(one: Partition["currentVoters"][number]): QuorumReplica {
  return {
    id: one.replicaId,
    directoryId: one.replicaDirectoryId,
    endOffset: safeInteger(one.logEndOffset),
    fetchedAtMs: timeIfKnown(one.lastFetchTimestamp),
    caughtUpAtMs: timeIfKnown(one.lastCaughtUpTimestamp),
  };
}

function timeIfKnown(time: bigint): number | undefined {
  return time < 0n ? undefined : safeInteger(time);
}

/** Throws BrokerRefused if there is no such broker, or it is running. */
export async function unregisterBroker(cluster: Connections, brokerId: number): Promise<void> {
  await cluster.persist(async () => {
    const answer = await cluster.ask("any", UnregisterBroker, { brokerId });
    throwIfRefused(answer.errorCode, answer.errorMessage);
  });
}

export async function unregisterController(
  cluster: Connections,
  controllerId: number,
): Promise<void> {
  await cluster.persist(async () => {
    const response = await cluster.ask("any", UnregisterController, { controllerId });
    throwIfRefused(response.errorCode, response.errorMessage);
  });
}

export interface VoterEndpoint {
  /** The listener's name. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

/** Identifies a voter by controller id and metadata log directory id (KIP-853). */
export interface VoterKey {
  readonly id: number;
  readonly directoryId: Uuid;
}

export interface NewVoter extends VoterKey {
  /** The addresses at which the other voters reach it. */
  readonly endpoints: readonly VoterEndpoint[];
}

/**
 * Adds a voter, and resolves when the quorum has committed that (KIP-853). Throws BrokerRefused
 * with DUPLICATE_VOTER, or with REQUEST_TIMED_OUT if another change is under way or the controller
 * has not caught up.
 */
export async function addVoter(cluster: Connections, voter: NewVoter): Promise<void> {
  await changeVoters(cluster, () =>
    cluster.ask("any", AddRaftVoter, {
      clusterId: null,
      timeoutMs: cluster.settings.requestTimeoutMs,
      voterId: voter.id,
      voterDirectoryId: voter.directoryId,
      listeners: [...voter.endpoints],
    }));
}

/** Removes a voter, as `addVoter`. Throws BrokerRefused VOTER_NOT_FOUND, also for the last one. */
export async function removeVoter(cluster: Connections, voter: VoterKey): Promise<void> {
  await changeVoters(cluster, () =>
    cluster.ask("any", RemoveRaftVoter, {
      clusterId: null,
      voterId: voter.id,
      voterDirectoryId: voter.directoryId,
    }));
}

interface Changed {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** Retries until it finds the active controller. The answer of that one is final. */
async function changeVoters(cluster: Connections, ask: () => Promise<Changed>): Promise<void> {
  const answer = await cluster.persist(async () => {
    const { errorCode, errorMessage } = await ask();
    if (ELSEWHERE.has(errorName(errorCode))) throwIfRefused(errorCode, errorMessage);
    return { errorCode, errorMessage };
  });
  throwIfRefused(answer.errorCode, answer.errorMessage);
}

const ELSEWHERE = new Set<ErrorName>(["NOT_CONTROLLER", "NOT_LEADER_OR_FOLLOWER"]);

export interface FeatureChange {
  /** The feature's name, such as `metadata.version`. */
  readonly feature: string;
  /** The new level; 0 disables the feature. */
  readonly level: number;
  /** Kind of change. An unsafe downgrade may lose metadata. */
  readonly way: keyof typeof UPGRADE_TYPES;
}

/** Kinds of change, with their numbers in the protocol (KIP-778). */
export const UPGRADE_TYPES = { upgrade: 1, "safe downgrade": 2, "unsafe downgrade": 3 } as const;

/** Makes all changes or none. Throws BrokerRefused if one of them is refused. */
export async function updateFeatures(
  cluster: Connections,
  changes: readonly FeatureChange[],
  options: { readonly validateOnly?: boolean } = {},
): Promise<void> {
  const names = validateOnlyNames("updateFeatures()");
  const { validateOnly = false } = checkOptions(options, names);
  await cluster.persist(async () => {
    const answer = await cluster.ask("any", UpdateFeatures, {
      featureUpdates: changes.map(({ feature, level, way }) => ({
        feature,
        maxVersionLevel: level,
        upgradeType: UPGRADE_TYPES[way],
      })),
      validateOnly,
    });
    throwIfRefused(answer.errorCode, answer.errorMessage);
  });
}
