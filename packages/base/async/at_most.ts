// Limits the number of concurrent tasks.

export type Gate = <T>(work: () => Promise<T>) => Promise<T>;

/** A semaphore: runs at most `count` tasks at a time, and queues the rest in order. */
export function atMost(count: number): Gate {
  const waiting: (() => void)[] = [];
  let running = 0;
  return async (work) => {
    if (running >= count) {
      await new Promise<void>((resolve) => waiting.push(resolve));
    } else running++;
    try {
      return await work();
    } finally {
      const next = waiting.shift();
      if (next === undefined) running--;
      else next();
    }
  };
}

/** Runs a list of tasks in order, `count` at a time. Rejects as soon as one fails. */
export async function runAtMost(
  count: number,
  tasks: readonly (() => Promise<void>)[],
): Promise<void> {
  const queue = tasks.values();
  const worker = async (): Promise<void> => {
    for (const task of queue) await task();
  };
  await Promise.all(Array.from({ length: Math.min(count, tasks.length) }, worker));
}
