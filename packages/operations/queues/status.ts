// Counts the jobs of a queue, for `odradek queues`, the console and the metrics. A queue is a share
// group, with the topics of `queueNames` if workers of `@odradek/client` have created them.

import { keyOf, reason, type TopicPartition } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { BrokerRefused, type Cluster, type TopicView, unwrap } from "@odradek/client";
import { queueNames, rungDelayMs } from "@odradek/protocol/queues/names";
import { COMMANDS, quoted } from "../commands.ts";
import { resentGroup } from "../dead_letters/resending.ts";
import { ResentOffsets } from "../dead_letters/resent_offsets.ts";
import { fetchRecordTimes } from "../groups/fetch_times.ts";
import { type LogRange, offsetsBehind } from "../groups/lag.ts";
import { sampleLogRanges } from "../groups/log_offsets.ts";
import { type Position, positionKey, type RecordTimes } from "../groups/record_times.ts";
import { counted, placeName } from "../texts.ts";
import { readLocks } from "./locks.ts";

/** A number that could not be read is null, and `problems` has the reason. */
export interface QueueStatus {
  readonly queue: string;
  /** False if the waiting, delayed or dead jobs could not be counted. */
  readonly isReadable: boolean;
  readonly workers: number;
  /** Ready to run. It includes the running jobs if their number is unknown. */
  readonly waiting: number | null;
  readonly running: number | null;
  /** Scheduled jobs, and retries in their backoff. */
  readonly delayed: number | null;
  /** The records of the dead-letter topics that were not resent. */
  readonly dead: number | null;
  /** The sum of the dead-letter topics' end offsets. Unlike `dead`, a resend does not lower it. */
  readonly deadLetterOffsets: number | null;
  /** The age of the oldest waiting job; 0 if none waits. */
  readonly oldestSeconds: number | null;
  /** For how long the scheduler has been due to move a delayed job. */
  readonly overdueSeconds: number | null;
  /** The offsets that the group has passed. It grows while the queue moves. */
  readonly finished: number | null;
  readonly deadLetterTopics: readonly string[];
  readonly problems: readonly string[];
}

export interface QueueReadOptions {
  /** The default also reads from tiered storage. */
  readonly readTimes?: (positions: readonly Position[]) => Promise<RecordTimes>;
}

interface Reading extends Required<QueueReadOptions> {
  readonly cluster: Cluster;
  readonly groupId: string;
  readonly problems: string[];
}

type Located<P> = P & { readonly range: LogRange };

const TIMESTAMP_BYTES_MAX = 8 * 1024 * 1024;
/** The limit for one queue. The client alone would retry for as long as a coordinator is down. */
const READ_TIMEOUT_MS = 10_000;
const DEAD_LETTER_KEY = "errors.deadletterqueue.topic.name";
const RESET_KEY = "share.auto.offset.reset";

/** Throws BrokerRefused if the share group does not exist, is not authorized or is unavailable. */
export async function readQueue(
  cluster: Cluster,
  groupId: string,
  options: QueueReadOptions = {},
): Promise<QueueStatus> {
  const { clock } = cluster;
  const deadlineMs = clock.monotonic() + READ_TIMEOUT_MS;
  const inTime = <T>(work: Promise<T>): Promise<T> => {
    const timeoutMs = Math.max(0, deadlineMs - clock.monotonic());
    return withTimeout(work, { clock, timeoutMs, orElse: throwTimeout });
  };
  const described = await inTime(cluster.admin.describeShareGroups([groupId]));
  const { members } = unwrap(described.get(groupId));
  const { readTimes = (some) => fetchRecordTimes(cluster, some, TIMESTAMP_BYTES_MAX) } = options;
  const reading: Reading = { cluster, groupId, readTimes, problems: [] };
  const attempt = <T>(what: string, work: Promise<T>): Promise<T | undefined> =>
    inTime(work).catch((error: unknown) => {
      reading.problems.push(`Cannot read ${what} of queue ${groupId}: ${reason(error)}`);
      return undefined;
    });
  const configs = await inTime(readConfigs(reading));
  const ownLetters = configs.get(DEAD_LETTER_KEY) || queueNames(groupId).deadLetters;
  const readingDelays = attempt("the delayed jobs", readDelayed(reading));
  const [ready, delays, letters] = await Promise.all([
    attempt("the waiting jobs", readReady(reading, configs.get(RESET_KEY) === "earliest")),
    readingDelays,
    readingDelays.then((found) =>
      attempt("the dead letters", readDead(reading, [ownLetters, found?.letters])),
    ),
  ]);
  return {
    queue: groupId,
    isReadable: ready !== undefined && delays !== undefined && letters !== undefined,
    workers: members.length,
    waiting: ready?.waiting ?? null,
    running: ready?.running ?? null,
    delayed: delays?.delayed ?? null,
    dead: letters?.dead ?? null,
    // The scheduler names one of the topics. A partial sum would later look like new dead letters.
    deadLetterOffsets: (delays && letters?.endOffsets) ?? null,
    oldestSeconds: ready?.oldestSeconds ?? null,
    overdueSeconds: delays?.overdueSeconds ?? null,
    finished: ready?.finished ?? null,
    deadLetterTopics: letters?.topics ?? [],
    problems: [...reading.problems],
  };
}

function throwTimeout(): never {
  const what = `A coordinator or leader was unavailable for ${READ_TIMEOUT_MS / 1000} s`;
  throw new BrokerRefused("REQUEST_TIMED_OUT", `${what}: see ${quoted(COMMANDS.health())}`);
}

/** Without DescribeConfigs, the defaults of a queue are assumed. */
async function readConfigs({ cluster, groupId }: Reading): Promise<Map<string, string | null>> {
  const [outcome] = (
    await cluster.admin.describeConfigs([{ type: "group", name: groupId }])
  ).values();
  if (outcome instanceof BrokerRefused) return new Map([[RESET_KEY, "earliest"]]);
  return new Map(outcome?.map(({ name, value }) => [name, value]));
}

async function readReady(reading: Reading, startsAtEarliest: boolean) {
  const { cluster, groupId, problems } = reading;
  const offsets = await cluster.admin.listShareGroupOffsets(groupId);
  for (const { error } of offsets) if (error !== null) throw error;
  for (const { topic } of offsets) cluster.use(topic);
  await cluster.persist(() => cluster.refresh());
  const [located, locks] = await Promise.all([
    withRanges(cluster, offsets),
    readLocks(cluster, groupId, offsets),
  ]);
  const rows = located.map(({ topic, partition, startOffset, lag, range }) => {
    const size = range.end - range.start;
    const open = Math.max(0, Math.min(size, lag ?? (startsAtEarliest ? size : 0)));
    const own = locks.get(keyOf({ topic, partition }));
    const running = Math.min(open, own?.acquired ?? 0);
    // Without the leader's state, the group counts as if it had finished its records in order.
    const first = own?.firstWaitingOffset ?? range.end - open;
    const offset = Math.max(first, range.start, startOffset ?? 0);
    return { topic, partition, offset, running, waiting: open - running };
  });
  const finished = offsets.flatMap((one) => locks.get(keyOf(one))?.finished ?? []);
  const behind = rows.filter(({ waiting }) => waiting > 0);
  const ages = await agesOf(reading, behind);
  const unknown = offsets.filter((one) => !locks.has(keyOf(one))).map(placeName);
  if (unknown.length > 0) {
    const what = `The running jobs of queue ${groupId} count as waiting`;
    problems.push(`${what}: the leader of ${counted("partition", unknown)} does not report locks`);
  }
  return {
    // Only transaction markers follow a position whose age is null.
    waiting: sum(behind.map(({ waiting }, i) => (ages[i] === null ? 0 : waiting))),
    running: unknown.length > 0 ? null : sum(rows.map(({ running }) => running)),
    oldestSeconds: longestSeconds(ages),
    // A partial sum would look like progress.
    finished: finished.length < offsets.length ? null : sum(finished),
  };
}

async function readDelayed(reading: Reading) {
  const { cluster, groupId } = reading;
  const { delayed: topic, scheduler } = queueNames(groupId);
  const partitions = await partitionsOf(cluster, topic);
  if (partitions.length === 0) return { delayed: 0, overdueSeconds: 0, letters: undefined };
  const committed = await offsetsOf(cluster, scheduler);
  const behind = partitions.flatMap(({ partition, range }) => {
    const position = committed.find((one) => one.partition === partition)?.offset ?? 0;
    const count = offsetsBehind(position, range);
    return count > 0 ? { topic, partition, offset: range.end - count, count } : [];
  });
  const ages = await agesOf(reading, behind);
  const overdue = behind.map(({ partition }, i) => ages[i] && ages[i] - rungDelayMs(partition));
  return {
    delayed: sum(behind.map(({ count }) => count)),
    overdueSeconds: longestSeconds(overdue),
    // Workers store the name of their dead-letter topic there.
    letters: committed.find(({ metadata }) => metadata)?.metadata,
  };
}

async function readDead({ cluster }: Reading, names: readonly (string | undefined)[]) {
  const topics: string[] = [];
  let dead = 0;
  let endOffsets = 0;
  for (const topic of new Set(names.flatMap((name) => name ?? []))) {
    const partitions = await partitionsOf(cluster, topic);
    if (partitions.length > 0) topics.push(topic);
    endOffsets += sum(partitions.map(({ range }) => range.end));
    if (partitions.every(({ range }) => range.start === range.end)) continue;
    const committed = await offsetsOf(cluster, resentGroup(topic));
    for (const { partition, range } of partitions) {
      const kept = committed.find((one) => one.partition === partition);
      const resent = kept && ResentOffsets.from(kept).countIn(range.start, range.end);
      dead += range.end - range.start - (resent ?? 0);
    }
  }
  return { dead, endOffsets, topics };
}

/** Names the group in an authorization error, since it is not the queue's own. */
function offsetsOf(cluster: Cluster, groupId: string) {
  return cluster.admin.listGroupOffsets(groupId).catch((error: unknown) => {
    const isDenied = error instanceof BrokerRefused && error.error === "GROUP_AUTHORIZATION_FAILED";
    if (!isDenied) throw error;
    throw new BrokerRefused(error.error, `the user needs DESCRIBE on group "${groupId}"`);
  });
}

/** Empty if the topic does not exist. */
async function partitionsOf(cluster: Cluster, topic: string): Promise<Located<TopicPartition>[]> {
  const known = await cluster.persist(() => cluster.topic(topic).catch(ifMissing));
  const partitions = known.partitions.map(({ partition }) => ({ topic, partition }));
  return await withRanges(cluster, partitions);
}

function ifMissing(error: unknown): Pick<TopicView, "partitions"> {
  if (error instanceof BrokerRefused && error.error === "UNKNOWN_TOPIC_OR_PARTITION") {
    return { partitions: [] };
  }
  throw error;
}

/** Throws if a partition has no reachable leader, because a partial count would mislead. */
async function withRanges<P extends TopicPartition>(
  cluster: Cluster,
  partitions: readonly P[],
): Promise<Located<P>[]> {
  const ranges = await sampleLogRanges(cluster, partitions, {
    topics: cluster.view.topics.values(),
  });
  const missing = partitions.filter((one) => !ranges.has(keyOf(one))).map(placeName);
  if (missing.length > 0) {
    const what = `No leader returned the offsets of ${counted("partition", missing)}`;
    throw new Error(`${what}: see ${quoted(COMMANDS.health())}`);
  }
  return partitions.map((one) => ({ ...one, range: ranges.get(keyOf(one)) as LogRange }));
}

/** In ms. Null: no record follows the position. Undefined: the record could not be read. */
async function agesOf({ cluster, readTimes }: Reading, positions: readonly Position[]) {
  const times = positions.length === 0 ? undefined : await readTimes(positions);
  const nowMs = cluster.clock.now();
  return positions.map((position) => {
    const time = times?.get(positionKey(position));
    if (typeof time !== "number") return time;
    return time < 0 ? undefined : nowMs - time;
  });
}

/** Null if there are times, but none is known. */
function longestSeconds(times: readonly (number | null | undefined)[]): number | null {
  if (times.length > 0 && times.every((ms) => ms === undefined)) return null;
  return times.reduce<number>((longest, ms) => Math.max(longest, ms ?? 0), 0) / 1000;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
