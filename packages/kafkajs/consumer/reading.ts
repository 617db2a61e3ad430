// Puts together what a consumer reads with: a member of the group, the fetcher, what hands messages
// to the program, and what commits them.

import { Fetcher, type IsolationLevel } from "@odradek/client/internal";
import type { KafkaSession } from "../connection/session.ts";
import type { Assigner } from "../types/assigners.ts";
import type { Logger } from "../types/logging.ts";
import type { ConsumerTerms } from "./consumer_terms.ts";
import { FetchEvents } from "./fetch_events.ts";
import type { Handle, HandlingParts } from "./handling/handling.ts";
import { ConsumerMember } from "./membership/consumer_member.ts";
import { type CommitRules, OffsetCommits } from "./offsets/commits.ts";
import { type IdleWork, PartitionReader } from "./partition_reader.ts";
import type { PausedPartitions } from "./paused_partitions.ts";

export interface GroupRunOptions extends CommitRules {
  readonly session: KafkaSession;
  readonly terms: ConsumerTerms;
  readonly assigners: readonly Assigner[];
  /** Whether to begin with the first message where the group has no offset, by topic. */
  readonly topics: ReadonlyMap<string, boolean>;
  readonly paused: PausedPartitions;
  readonly concurrency: number;
  /** Undefined: the program has no handler. */
  readonly handling: ((parts: HandlingParts) => Handle) | undefined;
  readonly logger: Logger;
}

export interface Reading {
  readonly fetcher: Fetcher;
  readonly member: ConsumerMember;
  readonly commits: OffsetCommits;
  readonly reader: PartitionReader;
  /** No longer hears of offsets that others commit for the group. */
  readonly deafen: () => void;
}

/** The run that reads. */
export interface ReadingRun extends Pick<HandlingParts, "progress" | "pause"> {
  /** Aborts when the program stops the consumer. */
  readonly stopping: AbortSignal;
}

export function isolationLevelOf({ readUncommitted }: ConsumerTerms): IsolationLevel {
  return readUncommitted ? "read_uncommitted" : "read_committed";
}

/** A member that waits for messages shows that it is alive. */
function idleWorkOf(
  member: ConsumerMember,
  fetches: FetchEvents,
  nodes: () => Iterable<number>,
): IdleWork {
  return {
    get dueMs() {
      return Math.min(member.idleDueMs, fetches.idleDueMs);
    },
    async run(nowMs) {
      if (nowMs >= fetches.idleDueMs) fetches.idle(nodes());
      if (nowMs >= member.idleDueMs) await member.heartbeat();
    },
  };
}

/** The session must be connected. */
export function openReading(
  options: GroupRunOptions,
  { progress, pause, stopping }: ReadingRun,
): Reading {
  const { session, terms, topics, handling, paused, logger } = options;
  const { ports, cluster, events, groupCommits } = session;
  const { clock } = ports;
  const fetches = new FetchEvents({ clock, events, idleMs: terms.maxWaitTimeInMs });
  const fetcher = new Fetcher(
    cluster,
    {
      maxWaitMs: terms.maxWaitTimeInMs,
      minBytes: terms.minBytes,
      maxBytes: terms.maxBytes,
      partitionBytesMax: terms.maxBytesPerPartition,
      isolationLevel: isolationLevelOf(terms),
      rack: terms.rackId,
      reset: "latest",
    },
    {
      resetOf: (topic) => (topics.get(topic) === true ? "earliest" : "latest"),
      fetching: (node) => fetches.begin(node),
    },
  );
  const member = new ConsumerMember({
    ...options,
    topics: [...topics.keys()],
    logger: session.logger.namespace("ConsumerGroup"),
  });
  const commits = new OffsetCommits({
    ...options,
    ...{ clock, member, progress },
    failed: (error) => reader.fail(error),
  });
  const parts: HandlingParts = {
    ...{ clock, events, logger, member, progress, commits, paused },
    pause,
    isRunning: () => !stopping.aborted,
    isEnding: () => stopping.aborted || member.mustJoin || reader.failed !== undefined,
  };
  const reader = new PartitionReader({
    ...parts,
    fetcher,
    handle: handling?.(parts),
    concurrency: options.concurrency,
    signal: stopping,
    idleWork: idleWorkOf(member, fetches, () => cluster.view.nodes.keys()),
  });
  const deafen = groupCommits.listen(terms.groupId, (offsets) => progress.committed(offsets));
  return { fetcher, member, commits, reader, deafen };
}
