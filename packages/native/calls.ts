// Functions of the C library that run on the process's pool of threads. All such calls come by
// here, for koffi takes 256 of a thread at a time, and throws at the next one.

import { Fault, reason } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";

/** More than the pool has threads; each takes a quarter of a megabyte while it waits there. */
const CALLS_MAX = 64;

const inTurn = atMost(CALLS_MAX);

interface Asynchronous {
  async(...args: unknown[]): void;
}

/**
 * What `method`, a function of koffi's, returns. Fault "process" if it could not be called, which
 * says nothing of the disk.
 */
export function callAside(method: unknown, args: readonly unknown[]): Promise<number> {
  return inTurn(() =>
    new Promise((resolve, reject) => {
      const done = (error: unknown, result: unknown): void => {
        if (error === null) resolve(Number(result));
        else reject(uncalled(error));
      };
      try {
        (method as Asynchronous).async(...args, done);
      } catch (error) {
        reject(uncalled(error));
      }
    })
  );
}

function uncalled(cause: unknown): Fault {
  return new Fault("process", `Cannot call the C library: ${reason(cause)}`, { cause });
}
