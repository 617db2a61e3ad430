// Without faults, every dirty log is eventually compacted, even under load, and the tombstones of
// an idle log expire.

import { sleep } from "@odradek/base";
import type { HostedReplica, Target } from "../../administration/target.ts";
import { type StoredRecord, storedRecords } from "../../truth/stored_records.ts";
import type { World } from "../../world/world.ts";

const NAME = "compaction_progress";

const POLL_MS = 1000;
/** For backoffs, and for delete horizons that a clock ahead of this node's has set. */
const SLACK_MS = 300_000;
/** A round reads a log twice and writes it once, and a log may have to wait for two passes. */
const TRANSFERS_MAX = 6;

export interface ProgressContext {
  readonly world: World;
  readonly target: Target;
  readonly cleanerBytesPerSecond: number;
}

/** Resolves when the segments that are closed now have been compacted on all replicas. */
export async function checkCompacted(
  context: ProgressContext,
  topics: readonly string[],
): Promise<void> {
  const goals = new Map<string, number>();
  await untilNone(context, topics, (replica) => {
    const { log, topic } = replica.partition;
    const name = `${replica.node} ${topic}`;
    const goal = goals.get(name) ?? closedEndOf(replica);
    goals.set(name, goal);
    if (log.logStartOffset >= closedEndOf(replica)) return undefined;
    if ((log.compactedTo ?? 0) < goal) return `is not compacted up to offset ${goal}`;
    const keys = recordsBelow(replica, goal).map(({ key }) => key);
    return new Set(keys).size < keys.length ? `has a key twice below offset ${goal}` : undefined;
  });
}

/** Resolves when no closed segment has a tombstone. Nothing may be written meanwhile. */
export async function checkTombstonesExpire(
  context: ProgressContext,
  topics: readonly string[],
): Promise<void> {
  await untilNone(context, topics, (replica) => {
    const found = recordsBelow(replica, closedEndOf(replica)).find(({ value }) => value === null);
    return found && `still has the tombstone at offset ${found.offset}`;
  });
}

async function untilNone(
  { world, target, cleanerBytesPerSecond }: ProgressContext,
  topics: readonly string[],
  problemOf: (replica: HostedReplica) => string | undefined,
): Promise<void> {
  const compacted = (): HostedReplica[] =>
    target.replicas().filter(({ partition }) => partition.config.cleanup.compact);
  const bytes = compacted().reduce((sum, { partition }) => sum + partition.log.sizeBytes, 0);
  const limitMs = SLACK_MS + (1000 * TRANSFERS_MAX * bytes) / cleanerBytesPerSecond;
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const [problem] = compacted().flatMap((replica) => {
      const { topic } = replica.partition;
      const found = topics.includes(topic) ? problemOf(replica) : undefined;
      return found === undefined ? [] : [`${topic} on ${replica.node} ${found}`];
    });
    if (problem === undefined) return;
    if (waitedMs > limitMs) return world.fail(NAME, `After ${waitedMs} ms, ${problem}`);
    await sleep(world.clock, POLL_MS);
  }
}

function closedEndOf({ partition }: HostedReplica): number {
  return partition.log.segments.at(-1)?.baseOffset ?? 0;
}

function recordsBelow({ disk, partition: { log } }: HostedReplica, end: number): StoredRecord[] {
  const all = [...storedRecords(disk, log.directory).values()];
  return all.filter(({ offset }) => offset >= log.logStartOffset && offset < end);
}
