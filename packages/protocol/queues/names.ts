// The topics, group and headers of a job queue. Workers create them, and brokers and tools derive
// the same names from the id of the queue's share group. They are stored data: never change them.

export interface QueueNames {
  /** The topic of jobs that wait for their time. Each partition is one rung of the ladder. */
  readonly delayed: string;
  /** The topic of retries and delayed jobs whose time has come. Workers consume it. */
  readonly due: string;
  /** The default dead-letter topic. */
  readonly deadLetters: string;
  /** The consumer group that moves jobs from `delayed` to `due`. */
  readonly scheduler: string;
}

/** The values are strings; numbers are decimal. */
export const JOB_HEADERS = {
  /** Epoch ms before which the job must not run. Any producer may set it. */
  deliverAt: "odradek.deliver.at",
  /** The job's original record. Only the queue's own topics have these and the counts. */
  topic: "odradek.job.topic",
  partition: "odradek.job.partition",
  offset: "odradek.job.offset",
  timestamp: "odradek.job.timestamp",
  /** The number of failed attempts. */
  failures: "odradek.job.failures",
  /** How many workers in a row have passed the job on, because they do not consume its topic. */
  passes: "odradek.job.passes",
} as const;

/** The partition count of the delay topic. */
export const RUNG_COUNT = 16;
/** The longest delay: a leap year. */
export const DELAY_MS_MAX: number = 366 * 24 * 3_600_000;

const FIRST_RUNG_MS = 64;
const RUNG_FACTOR = 4;
/** Leaves space for the prefix and suffix within the 249 characters of a topic name. */
const STEM_LENGTH_MAX = 230;
const HASH_LENGTH = 8;

export function queueNames(groupId: string): QueueNames {
  const stem = stemOf(groupId);
  return {
    delayed: `queue.${stem}.delayed`,
    due: `queue.${stem}.due`,
    deadLetters: `dlq.${stem}`,
    scheduler: `queue.${stem}.scheduler`,
  };
}

/** The queue, with its name escaped, whose delay or due topic this is. Otherwise undefined. */
export function queueOfTopic(topic: string): string | undefined {
  return /^queue\.(.+)\.(?:delayed|due)$/.exec(topic)?.[1];
}

/** The lag of such a group is the number of delayed jobs, so it indicates no problem. */
export function isSchedulerGroup(groupId: string): boolean {
  return /^queue\..+\.scheduler$/.test(groupId);
}

/** How long a job stays in this partition of the delay topic. Partition 0 has no fixed delay. */
export function rungDelayMs(partition: number): number {
  return partition === 0 ? 0 : FIRST_RUNG_MS * RUNG_FACTOR ** (partition - 1);
}

/** The partition with the longest delay that is at most `remainingMs`. */
export function rungOf(remainingMs: number): number {
  let partition = 0;
  while (partition < RUNG_COUNT - 1 && rungDelayMs(partition + 1) <= remainingMs) partition++;
  return partition;
}

/** A group id may be any string, and a topic name may not. The hash keeps escaped ids distinct. */
function stemOf(groupId: string): string {
  const legal = groupId.replace(/[^\w.-]/g, "-");
  if (legal === groupId && legal.length <= STEM_LENGTH_MAX) return groupId;
  // FNV-1a.
  let hash = 0x811c_9dc5;
  for (const byte of new TextEncoder().encode(groupId)) hash = Math.imul(hash ^ byte, 0x100_0193);
  const suffix = (hash >>> 0).toString(16).padStart(HASH_LENGTH, "0");
  return `${legal.slice(0, STEM_LENGTH_MAX - HASH_LENGTH - 1)}-${suffix}`;
}
