// The options of a group consumer, with their defaults.

import { Fault } from "@odradek/base";
import { FETCH_CHOICES, FETCH_DEFAULTS } from "../consumer/consumer.ts";
import {
  FETCH_NAMES,
  type FetcherOptions,
  FOREIGN_FETCH_NAMES,
} from "../consumer/fetch_request.ts";
import {
  BATCH_NAMES,
  type BatchReadOptions,
  FOREIGN_BATCH_NAMES,
} from "../consumer/records/batch_options.ts";
import { checkCloseOptions, checkOptions, type OptionNames } from "../options/check_options.ts";
import { DURATION_MS_MAX, withDefaults, wrongArgument } from "../settings.ts";
import { ASSIGNOR_NAMES, type AssignorName } from "./assignors.ts";
import type { Assignor } from "./assignors/assignor.ts";
import { GROUP_PROTOCOLS, type GroupProtocol } from "./protocols/member_protocol.ts";
import type { Rebalance } from "./rebalancing.ts";

export interface GroupConsumerOptions extends Partial<FetcherOptions> {
  readonly groupId: string;
  /**
   * Kafka's `group.protocol`. With "consumer" (KIP-848) the broker assigns the partitions and sets
   * the timing, so `assignors`, `sessionTimeoutMs` and `heartbeatMs` are errors.
   * Default: "classic".
   */
  readonly groupProtocol?: GroupProtocol;
  /**
   * The broker's assignor for the consumer protocol (`group.remote.assignor`), such as "uniform" or
   * "range". Default: the broker's choice.
   */
  readonly serverAssignor?: string | undefined;
  /**
   * Enables static membership (`group.instance.id`, KIP-345): the member keeps its partitions if it
   * rejoins with the same id within the session timeout.
   */
  readonly instanceId?: string | undefined;
  /**
   * Partition assignors in order of preference: Kafka's by name, or custom ones. All members of a
   * group must have one in common. Rebalances are cooperative if both the first assignor and
   * the group's choice are. Default: "cooperative-sticky", then "range".
   */
  readonly assignors?: readonly (AssignorName | Assignor)[];
  /** Time without a heartbeat after which the group drops the member. Default: 45 s. */
  readonly sessionTimeoutMs?: number;
  /**
   * The maximum time to process one record or batch, like Kafka's `max.poll.interval.ms`. After
   * that the partitions go to other members. Default: 5 minutes.
   */
  readonly rebalanceTimeoutMs?: number;
  /** Heartbeat interval. Default: 3 s. */
  readonly heartbeatMs?: number;
  /** Auto-commit interval; false disables auto-commit. Default: 5 s. */
  readonly autoCommitMs?: number | false;
  /** Rebalance listener; it is awaited. It can still commit offsets of revoked partitions. */
  readonly onRebalance?: ((rebalance: Rebalance) => void | Promise<void>) | undefined;
}

type Defaulted =
  | "groupProtocol"
  | "assignors"
  | "sessionTimeoutMs"
  | "rebalanceTimeoutMs"
  | "heartbeatMs"
  | "autoCommitMs";

export type GroupConsumerSettings = GroupConsumerOptions &
  Required<Pick<GroupConsumerOptions, Defaulted>> &
  FetcherOptions;

const DEFAULTS: Pick<GroupConsumerSettings, Defaulted> = {
  groupProtocol: "classic",
  assignors: ["cooperative-sticky", "range"],
  sessionTimeoutMs: 45_000,
  rebalanceTimeoutMs: 300_000,
  heartbeatMs: 3000,
  autoCommitMs: 5000,
};

export const CONSUMER_NAMES: OptionNames<GroupConsumerOptions> = {
  of: "consumer()",
  known: {
    groupId: true,
    groupProtocol: true,
    serverAssignor: true,
    instanceId: true,
    assignors: true,
    sessionTimeoutMs: true,
    rebalanceTimeoutMs: true,
    heartbeatMs: true,
    autoCommitMs: true,
    onRebalance: true,
    ...FETCH_NAMES,
  },
  foreign: {
    ...FOREIGN_FETCH_NAMES,
    autoCommit: "autoCommitMs: false",
    enableAutoCommit: "autoCommitMs: false",
    autoCommitInterval: "autoCommitMs",
    autoCommitIntervalMs: "autoCommitMs",
    fromBeginning: 'reset: "earliest" or "latest"',
    groupInstanceId: "instanceId",
    groupRemoteAssignor: "serverAssignor",
    remoteAssignor: "serverAssignor",
    heartbeatInterval: "heartbeatMs",
    heartbeatIntervalMs: "heartbeatMs",
    maxPollIntervalMs: "rebalanceTimeoutMs",
    maxPollRecords: "maxRecords in batches()",
    partitionAssigners: "assignors",
    partitionAssignmentStrategy: "assignors",
    allowAutoTopicCreation: "autoCreateTopics in connect()",
    retry: "retry in run()",
  },
};

export const BATCHES_NAMES: OptionNames<BatchReadOptions> = {
  of: "batches()",
  known: BATCH_NAMES,
  foreign: FOREIGN_BATCH_NAMES,
};

export interface ConsumerCloseOptions {
  /** Whether to commit the processed records. Default: true. */
  readonly commit?: boolean;
  /**
   * How long to wait for the handlers of `run`. Then their signals abort, and their records go to
   * the next member. Default: `rebalanceTimeoutMs`, or the run's `timeoutMs` if that is longer.
   */
  readonly drainTimeoutMs?: number;
}

const CLOSE_NAMES: OptionNames<ConsumerCloseOptions> = {
  of: "close()",
  known: { commit: true, drainTimeoutMs: true },
  foreign: { timeoutMs: "drainTimeoutMs" },
};

/** Throws Fault "configuration" for an invalid option. */
export function closeSettings(given: ConsumerCloseOptions): Required<ConsumerCloseOptions> {
  const defaults = { commit: true, drainTimeoutMs: DURATION_MS_MAX };
  return withDefaults(defaults, checkCloseOptions(given, CLOSE_NAMES));
}

/** Throws Fault "configuration" for an invalid option. */
export function consumerSettings(given: GroupConsumerOptions): GroupConsumerSettings {
  const options = checkOptions(given, CONSUMER_NAMES);
  const choices = { autoCommitMs: [false], groupProtocol: GROUP_PROTOCOLS };
  const member = withDefaults(DEFAULTS, options, choices);
  checkMember(member);
  checkProtocolOptions(options);
  return { ...member, ...withDefaults(FETCH_DEFAULTS, member, FETCH_CHOICES) };
}

function checkMember({ groupId, assignors }: GroupConsumerOptions): void {
  if (typeof groupId !== "string" || groupId === "") {
    throw wrongArgument("groupId", groupId, "a non-empty string");
  }
  const areKnown = Array.isArray(assignors) && assignors.every(isAssignor);
  if (areKnown && assignors.length > 0) return;
  const takes = `an array of ${ASSIGNOR_NAMES.join(", ")}, or of { name, isCooperative, assign }`;
  throw wrongArgument("assignors", assignors, takes);
}

/** The options of the classic protocol, each with its replacement in the consumer protocol. */
const CLASSIC_OPTIONS = [
  ["assignors", "serverAssignor"],
  ["sessionTimeoutMs", "the group config consumer.session.timeout.ms"],
  ["heartbeatMs", "the group config consumer.heartbeat.interval.ms"],
] as const;

function checkProtocolOptions(options: GroupConsumerOptions): void {
  const { groupProtocol, serverAssignor } = options;
  if (serverAssignor !== undefined && (typeof serverAssignor !== "string" || !serverAssignor)) {
    throw wrongArgument("serverAssignor", serverAssignor, 'a name, such as "uniform" or "range"');
  }
  if (groupProtocol !== "consumer") {
    if (serverAssignor === undefined) return;
    const remedy = 'set groupProtocol: "consumer", or use assignors';
    throw new Fault("configuration", `serverAssignor needs the consumer protocol: ${remedy}`);
  }
  for (const [name, replacement] of CLASSIC_OPTIONS) {
    if (options[name] === undefined) continue;
    const what = `${name} does not apply to groupProtocol "consumer"`;
    throw new Fault("configuration", `${what}: remove it, and use ${replacement}`);
  }
}

function isAssignor(one: AssignorName | Assignor): boolean {
  if (typeof one === "string") return ASSIGNOR_NAMES.includes(one);
  return typeof one?.name === "string" && typeof one.assign === "function";
}
