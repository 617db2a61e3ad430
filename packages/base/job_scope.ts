// Cancels a job by revoking its ports. Terminating its thread instead would leak descriptors and
// mappings, and is impossible for a job that runs inline.

import type { Clock, Timer } from "./clock.ts";
import type { DataFile, Files, Lease } from "./files.ts";

export interface JobCancellation {
  /** Polled before each operation, since a job on blocking files may never yield to the loop. */
  isRequested(): boolean;
  /** Resolves on cancellation, for a job that is waiting. */
  readonly requested: Promise<unknown>;
}

/** Settles when `work` has ended or is cancelled, and holds no resources any more. */
export async function runCancellable<T>(
  work: (files: Files, clock: Clock) => Promise<T> | T,
  ports: { readonly files: Files; readonly clock: Clock },
  cancellation: JobCancellation,
): Promise<T> {
  const scope = new JobScope(cancellation);
  try {
    const working = work(scope.guard(ports.files), scope.clock(ports.clock));
    return await Promise.race([working, cancellation.requested.then(throwCancelled)]);
  } finally {
    await scope.close();
  }
}

/** Not a Fault, which a job could mistake for a failed disk. */
function throwCancelled(): never {
  throw new Error("The job was cancelled");
}

class JobScope {
  readonly #cancellation: JobCancellation;
  readonly #operations = new Set<Promise<unknown>>();
  readonly #files = new Set<DataFile>();
  readonly #leases: Lease[] = [];
  readonly #timers = new Set<Timer>();
  #isClosed = false;

  constructor(cancellation: JobCancellation) {
    this.#cancellation = cancellation;
  }

  guard<Port extends Files | DataFile>(port: Port): Port {
    return new Proxy(port, {
      get: (_, name) => {
        const member: unknown = Reflect.get(port, name);
        if (typeof member !== "function") return member;
        return (...arguments_: unknown[]): unknown => {
          if (name === "close") this.#files.delete(port as DataFile);
          else if (this.#isClosed || this.#cancellation.isRequested()) throwCancelled();
          return this.#track(name, Reflect.apply(member, port, arguments_));
        };
      },
    });
  }

  clock(clock: Clock): Clock {
    return {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      soon: (task) => clock.soon(() => void (this.#isClosed || task())),
      schedule: (ms, task) => {
        const timer = clock.schedule(ms, () => void (this.#timers.delete(timer) && task()));
        if (this.#isClosed) timer.cancel();
        else this.#timers.add(timer);
        return timer;
      },
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const timer of this.#timers) timer.cancel();
    while (this.#operations.size > 0) await Promise.allSettled(this.#operations);
    for (const lease of this.#leases) lease.release();
    await Promise.allSettled([...this.#files].map((file) => file.close()));
  }

  #track(method: string | symbol, result: unknown): unknown {
    if (result instanceof Promise) {
      const operation = result.then((value: unknown) => this.#track(method, value));
      const end = (): boolean => this.#operations.delete(operation);
      this.#operations.add(operation);
      operation.then(end, end);
      return operation;
    }
    if (method === "view") this.#leases.push(result as Lease);
    if (method !== "open" && method !== "known") return result;
    this.#files.add(result as DataFile);
    return this.guard(result as DataFile);
  }
}
