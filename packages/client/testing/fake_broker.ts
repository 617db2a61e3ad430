// What the endpoints of a fake broker work with: the state that all brokers of a test share, and
// the way in which one answers.

import type { Address, Uuid } from "@odradek/base";
import type { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { Answer, Endpoint } from "@odradek/network/endpoint";
import type { OfferedLogins } from "@odradek/network/security/login_state";
import type { ApiName } from "@odradek/protocol/apis";
import { Refusal } from "@odradek/protocol/refusal";
import type { AnyApi, Request } from "@odradek/protocol/schema/mod";
import type { FakeGroup } from "./fake_groups.ts";
import type { FakeLog } from "./fake_log.ts";
import type { FakeTransactions } from "./fake_transactions.ts";

export interface FakePartition {
  /** The node that should lead. */
  readonly preferred: number;
  leader: number;
  leaderEpoch: number;
  /** Undefined: the leader alone. */
  replicas?: number[];
  /** Undefined: the leader alone. */
  inSync?: number[];
  /** The replicas whose nodes are gone. */
  offline?: number[];
  /** The replicas that a reassignment adds and removes. */
  move?: { readonly adding: number[]; readonly removing: number[] };
  readonly log: FakeLog;
}

export interface FakeTopic {
  readonly topicId: Uuid;
  readonly partitions: FakePartition[];
}

export interface FakeClusterOptions {
  readonly nodes?: number;
  readonly seed?: number;
  /** Highest version of ApiVersions that the brokers know. */
  readonly apiVersionsMax?: number;
  /** Without ids, topics go by name. */
  readonly hasTopicIds?: boolean;
  /** Topics that are asked for are made, if the client agrees. */
  readonly makesTopics?: boolean;
  /** The highest versions that the brokers offer, by API; -1: they do not offer it. */
  readonly versionsMax?: Readonly<Partial<Record<ApiName, number>>>;
  /** The finalized level of `transaction.version`. Default: 2. */
  readonly transactionVersion?: number;
  /** How clients log in. Default: they do not. */
  readonly logins?: OfferedLogins["mechanisms"];
  /** What else they answer. */
  readonly more?: (serve: Serve) => readonly Endpoint[];
}

/** What the brokers share; `FakeCluster` keeps it. */
export interface SharedState {
  readonly clock: SimulatedClock;
  readonly options: FakeClusterOptions;
  readonly hasTopicIds: boolean;
  readonly addresses: ReadonlyMap<number, Address>;
  readonly topics: Map<string, FakeTopic>;
  readonly groups: Map<string, FakeGroup>;
  readonly transactions: FakeTransactions;
  /** The node that keeps all groups and transactions. */
  readonly coordinator: number;
  /** The active controller, if the nodes are asked as controllers; -1: there is none. */
  readonly activeController: number;
  /** Names of the APIs in the order of the requests. */
  readonly asked: ApiName[];
  /** The nodes that were asked, likewise. */
  readonly askedNodes: number[];
  /** See `FakeCluster`. */
  readonly throttles: number[];
  /** Nodes that take connections and answer nothing but ApiVersions. */
  readonly frozen: ReadonlySet<number>;
  /** Nodes that send clients back to their bootstrap addresses. */
  readonly outdated: ReadonlySet<number>;
  /** The nodes that report another cluster id than "fake". */
  readonly clusterIds: ReadonlyMap<number, string>;
  nextProducerId: number;
  /** Leaders go round. */
  addTopic(name: string, partitions: number): FakeTopic;
  moveLeader(topic: string, partition: number, leader: number): void;
  group(id: string): FakeGroup;
  /** Throws the refusal that is planned, if one is. */
  meet(api: ApiName): void;
  /** Whether the answer is lost. */
  loses(api: ApiName): boolean;
  /** Ends all connections. */
  cut(): void;
}

export interface FakeBroker {
  readonly cluster: SharedState;
  readonly node: number;
}

export type Serve = <A extends AnyApi>(
  api: A,
  handle: (
    broker: FakeBroker,
    request: Request<A>,
    version: number,
  ) => Answer<A> | Promise<Answer<A>>,
) => Endpoint;

export function attempt<T>(action: () => T): [code: number, value: T | undefined] {
  try {
    return [0, action()];
  } catch (error) {
    if (error instanceof Refusal) return [error.code, undefined];
    throw error;
  }
}
