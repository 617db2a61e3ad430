// The asynchronous work on one open log. A task belongs to that incarnation of the log: whatever
// would invalidate it cancels it first, and waits until it has ended. So a task may work by path,
// and may apply a decision in any turn in which its signal has not aborted.
//
// The caller of `interrupt` may hold the partition's write queue, so an interruptible task must
// never wait for that queue.

import { Fault, onAbort } from "@odradek/base";

interface TaskRules {
  /** Whether `interrupt` cancels the task. `close` cancels all tasks. */
  readonly isInterruptible?: true;
  /** Whether it replaces segments. Such tasks run one at a time, and retention skips the log. */
  readonly isRewrite?: true;
  /** Such tasks run one at a time, and not beside a rewrite. */
  readonly isSerial?: true;
}

export type TaskKind =
  | "compaction"
  | "reindexing"
  | "patch"
  | "verification"
  | "upload"
  | "local retention"
  | "repair"
  | "move"
  | "retention"
  | "roll"
  | "truncation";

const RULES: Readonly<Record<TaskKind, TaskRules>> = {
  compaction: { isInterruptible: true, isRewrite: true },
  reindexing: { isInterruptible: true, isRewrite: true },
  patch: { isInterruptible: true },
  verification: { isInterruptible: true },
  // These two may replay the first segments, so neither may remove them under the other.
  upload: { isInterruptible: true, isSerial: true },
  "local retention": { isInterruptible: true, isSerial: true },
  // These two interrupt the others themselves.
  repair: {},
  move: {},
  // The write queue orders these three, and the switch of a move.
  retention: {},
  roll: {},
  truncation: {},
};

/** The outcome of a cancelled task. It is no failure of the log or of its disk. */
export class TaskCancelled extends Fault {
  constructor(cause: string) {
    super("in use", `The task was cancelled because ${cause}`);
  }
}

interface Task extends TaskRules {
  readonly kind: TaskKind;
  readonly controller: AbortController;
  /** Never rejects. */
  readonly ended: Promise<void>;
}

const NONE: readonly Task[] = [];
const CLOSED = "the log is closed";

export class LogTasks {
  #tasks = NONE;
  #interruptions = 0;
  #isClosed = false;

  get isIdle(): boolean {
    return this.#tasks.length === 0;
  }

  get isRewriting(): boolean {
    return this.#tasks.some(({ isRewrite }) => isRewrite);
  }

  /**
   * Runs a task. `work` must not settle while anything that it started can still touch the log.
   * Rejects with TaskCancelled if the task cannot start, or is cancelled by the log or by `signal`.
   */
  async run<T>(
    kind: TaskKind,
    work: (signal: AbortSignal) => Promise<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    const rules = RULES[kind];
    if (this.#isClosed) throw new TaskCancelled(CLOSED);
    if (rules.isInterruptible && this.#interruptions > 0) {
      throw new TaskCancelled("the log is being changed");
    }
    const previous = takesTurns(rules) && this.#tasks.findLast(takesTurns);
    const controller = new AbortController();
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const task: Task = { ...rules, kind, controller, ended };
    this.#tasks = [...this.#tasks, task];
    const stop = (): void => controller.abort(new TaskCancelled("its caller is stopping"));
    if (signal?.aborted) stop();
    const unsubscribe = signal && onAbort(signal, stop);
    try {
      if (previous) await previous.ended;
      controller.signal.throwIfAborted();
      return await work(controller.signal);
    } finally {
      unsubscribe?.();
      this.#tasks = this.#tasks.length === 1 ? NONE : this.#tasks.filter((one) => one !== task);
      resolve();
    }
  }

  /**
   * Cancels the tasks of one kind, or else all interruptible ones. Resolves when they have ended,
   * and returns undefined if there are none.
   */
  cancel(cause: string, kind?: TaskKind): Promise<unknown> | undefined {
    const isAffected = (task: Task): boolean =>
      kind === undefined ? task.isInterruptible === true : task.kind === kind;
    return cancelAll(this.#tasks.filter(isAffected), cause);
  }

  /** Runs `change` once the interruptible tasks have ended. None starts until it has settled. */
  async interrupt<T>(cause: string, change: () => Promise<T>): Promise<T> {
    this.#interruptions++;
    try {
      const ending = this.cancel(cause);
      if (ending !== undefined) await ending;
      return await change();
    } finally {
      this.#interruptions--;
    }
  }

  /** Cancels all tasks and rejects new ones. Resolves when all have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await cancelAll(this.#tasks, CLOSED);
  }
}

function takesTurns({ isRewrite, isSerial }: TaskRules): boolean {
  return isRewrite ?? isSerial ?? false;
}

function cancelAll(tasks: readonly Task[], cause: string): Promise<unknown> | undefined {
  if (tasks.length === 0) return undefined;
  const reason = new TaskCancelled(cause);
  for (const { controller } of tasks) controller.abort(reason);
  return Promise.all(tasks.map(({ ended }) => ended));
}
