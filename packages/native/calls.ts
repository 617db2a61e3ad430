// Functions of the C library that run on the process's pool of threads. All such calls come by
// here, for koffi takes 256 of a thread at a time, and throws at the next one.

import { koffi } from "./ffi.ts";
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
  return call(method, args, Number);
}

/** As `callAside`. `errno` is meaningful only if the result indicates a failure. */
export function callAsideWithErrno(
  method: unknown,
  args: readonly unknown[],
): Promise<{ readonly result: number; readonly errno: number }> {
  return call(method, args, (result) => ({ result: Number(result), errno: koffi.errno() }));
}

/** A name such as `EIO`; by default for the last call of this thread. */
export function errnoName(errno: number = koffi.errno()): string {
  return Object.entries(koffi.os.errno).find(([, one]) => one === errno)?.[0] ?? `errno ${errno}`;
}

/** `read` runs inside koffi's callback, the only place where the call's errno is available. */
function call<T>(
  method: unknown,
  args: readonly unknown[],
  read: (result: unknown) => T,
): Promise<T> {
  return inTurn(() =>
    new Promise((resolve, reject) => {
      const done = (error: unknown, result: unknown): void => {
        if (error === null) resolve(read(result));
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
