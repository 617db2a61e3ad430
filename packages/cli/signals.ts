// Signals to what runs until it is told to stop: a node, or a cluster on this machine.

import { readFileSync, readlinkSync } from "node:fs";

/** As a shell has them for who ends by one of these. */
export const EXIT_CODES = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;

type StopSignal = keyof typeof EXIT_CODES;

/**
 * Who stops a service tells all its processes, and npm and our launcher hand on what they hear: one
 * stop is heard several times, within moments.
 */
const ECHO_MS = 1000;

/**
 * Resolves at the first signal. At one that is no echo of it the process ends at once, after
 * `atOnce`.
 */
export function toldToStop(atOnce: () => void = () => undefined): Promise<NodeJS.Signals> {
  return new Promise((told) => {
    let isTold = false;
    let isEcho = true;
    const stop = (signal: NodeJS.Signals): void => {
      if (!isTold) {
        isTold = true;
        // After what has come meanwhile: a thread that is busy hears an echo late.
        setTimeout(() => setImmediate(() => (isEcho = false)), ECHO_MS);
        return told(signal);
      }
      if (isEcho) return;
      atOnce();
      process.exit(EXIT_CODES[signal as StopSignal]);
    };
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, stop);
    if (!isUnderNohup()) process.on("SIGHUP", stop);
  });
}

/**
 * Node.js resets ignored signals at its start, so the shell scripts of a release and of bin/ pass
 * on what they have seen.
 */
export function isUnderNohup(): boolean {
  return process.env["ODRADEK_NOHUP"] !== undefined || isInputOfNohup();
}

/** In place of a terminal nohup gives a /dev/null that cannot be read: also npm hands that on. */
function isInputOfNohup(): boolean {
  try {
    const flags = /^flags:\s*([0-7]+)/m.exec(readFileSync("/proc/self/fdinfo/0", "utf8"))?.[1];
    return flags?.endsWith("1") === true && readlinkSync("/proc/self/fd/0") === "/dev/null";
  } catch {
    // Not on Linux, or nothing is there.
    return false;
  }
}
