// The guarantees of a job queue, checked on what its handlers have recorded. Pure.

export interface SentJob {
  readonly id: number;
  /** Epoch ms before which it must not start. */
  readonly dueMs: number;
}

/** The start of an attempt, or with a result its end. */
export interface AttemptEvent {
  readonly id: number;
  /** Epoch ms. */
  readonly atMs: number;
  readonly failures: number;
  readonly result?: "done" | "failed";
}

export interface JobHistory {
  readonly sent: readonly SentJob[];
  readonly events: readonly AttemptEvent[];
  /** The `__dlq.errors.message` of each dead letter, by job. */
  readonly letters: ReadonlyMap<number, string>;
  /** False if no process has crashed and no connection was lost, so no attempt may be repeated. */
  readonly hasCrashes: boolean;
}

export const RETRY = { maxAttempts: 4, initialMs: 300, maxMs: 1000 } as const;
/** The message of every error that a handler throws. */
export const ON_PURPOSE = "The handler failed on purpose";

/** "slow" outlasts a renewal; "flaky" fails twice; "poison" always fails; "invalid" is rejected. */
export function kindOf(id: number): "slow" | "poison" | "invalid" | "flaky" | "plain" {
  if (id % 500 === 7) return "slow";
  if (id % 50 === 11) return "poison";
  if (id % 50 === 13) return "invalid";
  return id % 10 === 9 ? "flaky" : "plain";
}

export function fails(id: number, failures: number): boolean {
  const kind = kindOf(id);
  return kind === "poison" || kind === "invalid" || (kind === "flaky" && failures < 2);
}

const ATTEMPTS = { plain: 1, slow: 1, invalid: 1, flaky: 3, poison: RETRY.maxAttempts };

/** The jobs that have neither succeeded nor become dead letters. */
export function unfinished({ sent, events, letters }: JobHistory): SentJob[] {
  const done = new Set(events.filter(({ result }) => result === "done").map(({ id }) => id));
  return sent.filter(({ id }) => !done.has(id) && !letters.has(id));
}

/** The attempts beyond those that the jobs need. */
export function repetitions({ sent, events }: JobHistory): number {
  const starts = Map.groupBy(
    events.filter(({ result }) => !result),
    ({ id }) => id,
  );
  const extra = ({ id }: SentJob): number => (starts.get(id)?.length ?? 0) - ATTEMPTS[kindOf(id)];
  return sent.reduce((sum, job) => sum + Math.max(0, extra(job)), 0);
}

/** Returns the violations. */
export function judge(history: JobHistory): string[] {
  const byJob = Map.groupBy(history.events, ({ id }) => id);
  return [
    ...unfinished(history).map(({ id }) => `job ${id} is lost`),
    ...history.sent.flatMap((job) =>
      violations(job, byJob.get(job.id) ?? [], history).map((what) => `job ${job.id} ${what}`),
    ),
  ];
}

function violations(job: SentJob, events: readonly AttemptEvent[], history: JobHistory): string[] {
  const found: string[] = [];
  const starts = events.filter(({ result }) => result === undefined);
  const attempts = ATTEMPTS[kindOf(job.id)];
  for (const { atMs, failures } of starts) {
    const earlyMs = earliestStart(job, events, failures) - atMs;
    if (earlyMs > 0) found.push(`started attempt ${failures + 1} ${earlyMs} ms early`);
    if (failures >= attempts) found.push(`had attempt ${failures + 1} of ${attempts}`);
  }
  if (!history.hasCrashes && starts.length !== attempts) {
    found.push(`had ${starts.length} attempts instead of ${attempts}`);
  }
  const letter = history.letters.get(job.id);
  // Repeated crashes may make a dead letter of any job.
  if (letter === undefined || (history.hasCrashes && letter !== ON_PURPOSE)) return found;
  const isExhausted = events.some(
    (one) => one.result === "failed" && one.failures === attempts - 1,
  );
  return isExhausted ? found : [...found, `is a dead letter with attempts left: ${letter}`];
}

function earliestStart(job: SentJob, events: readonly AttemptEvent[], failures: number): number {
  if (failures === 0) return job.dueMs;
  const previous = events.filter((one) => one.result === "failed" && one.failures === failures - 1);
  const backoffMs = Math.min(RETRY.initialMs * 2 ** (failures - 1), RETRY.maxMs);
  return Math.min(...previous.map(({ atMs }) => atMs)) + backoffMs;
}
