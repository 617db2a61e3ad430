// What threads do and hold: profiles of ten seconds, and snapshots of their memory. The latter stop
// a thread for as long as it takes to write its memory down.

import type { Readable } from "node:stream";
import { getHeapSnapshot, startCpuProfile } from "node:v8";
import type { Worker } from "node:worker_threads";
import { createGzip } from "node:zlib";
import { type Clock, reason, sleep } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { type ReportPart, textFile } from "./report_file.ts";

export interface ReportedThreads {
  readonly clock: Clock;
  readonly names: readonly string[];
  /** Undefined: the main thread. */
  readonly worker: (thread: string) => Worker | undefined;
}

const PROFILE_MS = 10_000;
/** Also of a thread that does not answer any more. */
const ANSWER_MS_MAX = 10_000;

/** Yields `reactor-0.cpuprofile` for each thread, as browsers and editors open it. */
export async function* threadProfiles(threads: ReportedThreads): AsyncGenerator<ReportPart> {
  const { clock, names } = threads;
  const profiles = names.map(async (name): Promise<ReportPart> => {
    try {
      const running = await responseOf(clock, startProfile(threads, name));
      await sleep(clock, PROFILE_MS);
      return textFile(
        `${name}.cpuprofile`,
        await responseOf(clock, Promise.resolve(running.stop())),
      );
    } catch (error) {
      return textFile(`${name}.txt`, `Cannot take a CPU profile: ${reason(error)}\n`);
    }
  });
  for (const profile of profiles) yield await profile;
}

async function startProfile(
  { worker }: ReportedThreads,
  name: string,
): Promise<{ stop(): string | Promise<string> }> {
  return name === "main" ? startCpuProfile() : await there(worker(name), name).startCpuProfile();
}

/** Yields `reactor-0.heapsnapshot.gz` for each thread, one after the other. */
export async function* heapSnapshots(threads: ReportedThreads): AsyncGenerator<ReportPart> {
  const { clock, names, worker } = threads;
  for (const name of names) {
    const file = `${name}.heapsnapshot.gz`;
    let snapshot: Readable;
    try {
      snapshot =
        name === "main"
          ? getHeapSnapshot()
          : await responseOf(clock, there(worker(name), name).getHeapSnapshot(), 6 * ANSWER_MS_MAX);
    } catch (error) {
      yield textFile(`${name}.txt`, `Cannot take a heap snapshot: ${reason(error)}\n`);
      continue;
    }
    try {
      for await (const bytes of snapshot.pipe(createGzip({ level: 1 }))) {
        yield { name: file, bytes: bytes as Uint8Array, hasMore: true };
      }
    } finally {
      // Else the thread would keep it for a caller that has gone.
      snapshot.destroy();
    }
    yield { name: file, bytes: new Uint8Array(0) };
  }
}

function there(worker: Worker | undefined, name: string): Worker {
  if (worker === undefined) throw new Error(`thread ${name} does not exist`);
  return worker;
}

function responseOf<T>(clock: Clock, call: Promise<T>, timeoutMs = ANSWER_MS_MAX): Promise<T> {
  const orElse = (): never => {
    throw new Error(`no response within ${timeoutMs / 1000} s`);
  };
  return withTimeout(call, { clock, timeoutMs, orElse });
}
