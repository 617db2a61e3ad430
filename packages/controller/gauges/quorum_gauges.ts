// What a replica of the quorum tells of itself, in memory that the main thread reads for metrics
// and for the question whether the node is ready. Written now and then, never waited for.

import type { NodeId, Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { PartitionSummary } from "@odradek/metadata/topic_index";
import { isDynamic, type State } from "@odradek/raft";
import { observersOf } from "../quorum/led.ts";

const GAUGES = [
  "state",
  "leaderId",
  /** 1: no leader responds. Without a majority, `leaderId` keeps naming a dead one. */
  "isLeaderSilent",
  "votedId",
  "epoch",
  "highWatermark",
  "endOffset",
  "lastEpoch",
  "voters",
  "observers",
  "appliedEndOffset",
  /** 1: it knew a leader once, had everything that was committed, and did not have to join. */
  "wasCaughtUp",
  /** 1: it will make itself a voter, and has not done so yet. */
  "isJoining",
  /** 1: it is the active controller. */
  "isActive",
  "brokers",
  "fencedBrokers",
  "topics",
  "partitions",
  "offlinePartitions",
  /** Led by another than the first of their replicas. */
  "notPreferredPartitions",
  /** Leaders that this replica has seen come. */
  "elections",
  /** Of records that this controller has written, until they were committed. */
  "commitMsMean",
  "commitMsMax",
  /** Leaders that were elected out of sync, by this controller. */
  "uncleanElections",
  /** From the last sign of life of a broker until others had its partitions; 0: none was lost. */
  "lastFailoverMs",
  /** Operations on the metadata log that took longer than the fetch timeout. */
  "diskStalls",
  /** Votes that this node withheld because its log was restored or lost. */
  "withheldVotes",
  /** Values of extension state that this node cannot decode. */
  "unreadableStates",
] as const;

export type QuorumGauge = (typeof GAUGES)[number];

/** As Kafka's metrics name them; 0: nothing has been told yet. */
const QUORUM_STATES = [
  "none",
  "leader",
  "candidate",
  "prospective",
  "voted",
  "follower",
  "unattached",
  "observer",
  "resigned",
] as const;
export type QuorumStateName = (typeof QUORUM_STATES)[number];

export interface ToldOfQuorum {
  readonly self: { readonly id: NodeId; readonly directoryId: Uuid };
  readonly state: State;
  /** The metadata that this node has applied. */
  readonly image: ClusterImage;
  /** Undefined on a node without the controller role, which does not export these counts. */
  readonly partitions: PartitionSummary | undefined;
  readonly endOffset: number;
  readonly isActive: boolean;
  /** Whether the node adds itself as a voter (`controller.quorum.auto.join.enable`). */
  readonly joins: boolean;
  readonly commits: { readonly msMean: number; readonly msMax: number };
  readonly uncleanElections: number;
  readonly lastFailoverMs: number;
  readonly diskStalls: number;
  readonly withheldVotes: number;
  readonly unreadableStates: number;
}

const NOBODY = -1;

export class QuorumGauges {
  readonly memory: SharedArrayBuffer;
  readonly #cells: Float64Array;
  #lastLedEpoch = -1;

  constructor(
    memory = new SharedArrayBuffer(GAUGES.length * Float64Array.BYTES_PER_ELEMENT),
  ) {
    this.memory = memory;
    this.#cells = new Float64Array(memory);
  }

  value(gauge: QuorumGauge): number {
    return this.#cells[GAUGES.indexOf(gauge)] ?? 0;
  }

  get state(): QuorumStateName {
    return QUORUM_STATES[this.value("state")] ?? "none";
  }

  tell(told: ToldOfQuorum): void {
    const { self, state, image, endOffset, isActive, commits } = told;
    const { leaderId, votedFor, epoch, highWatermark, voters, log } = state;
    const isJoining = told.joins && isDynamic(voters) && !voters.has(self);
    const hasCaughtUp = leaderId !== NOBODY && highWatermark > 0 &&
      image.endOffset >= highWatermark && !isJoining;
    const observers = observersOf(state).length;
    const brokers = [...image.brokers.values()];
    const { partitions = 0, offline = 0, notPreferred = 0 } = told.partitions ?? {};
    const values: Readonly<Record<QuorumGauge, number>> = {
      state: QUORUM_STATES.indexOf(stateName(state, voters.has(self))),
      leaderId,
      isLeaderSilent: hasLiveLeader(state) ? 0 : 1,
      votedId: votedFor?.id ?? NOBODY,
      epoch,
      highWatermark,
      endOffset,
      lastEpoch: log.lastEpoch,
      voters: voters.size,
      observers,
      appliedEndOffset: image.endOffset,
      wasCaughtUp: hasCaughtUp ? 1 : this.value("wasCaughtUp"),
      isJoining: isJoining ? 1 : 0,
      isActive: isActive ? 1 : 0,
      brokers: brokers.filter(({ isFenced }) => !isFenced).length,
      fencedBrokers: brokers.filter(({ isFenced }) => isFenced).length,
      topics: image.topics.size,
      partitions,
      offlinePartitions: offline,
      notPreferredPartitions: notPreferred,
      elections: this.value("elections") + (this.#isLedAnew(leaderId, epoch) ? 1 : 0),
      commitMsMean: commits.msMean,
      commitMsMax: commits.msMax,
      uncleanElections: told.uncleanElections,
      lastFailoverMs: told.lastFailoverMs,
      diskStalls: told.diskStalls,
      withheldVotes: told.withheldVotes,
      unreadableStates: told.unreadableStates,
    };
    for (const [i, gauge] of GAUGES.entries()) this.#cells[i] = values[gauge];
  }

  /** An epoch has one leader, who may be heard of later than of the epoch. */
  #isLedAnew(leaderId: number, epoch: number): boolean {
    if (leaderId === NOBODY || epoch === this.#lastLedEpoch) return false;
    this.#lastLedEpoch = epoch;
    return true;
  }
}

function hasLiveLeader({ role }: State): boolean {
  if (role.name !== "follower") return role.name === "leader";
  // While it installs a snapshot, a follower has no timeout, and neither fetches nor votes.
  return role.isHeard && role.download?.isInstalling !== true;
}

function stateName({ role, votedFor }: State, isVoter: boolean): QuorumStateName {
  if (role.name === "follower" && !isVoter) return "observer";
  if (role.name === "unattached" && votedFor !== undefined) return "voted";
  return role.name;
}
