// Jobs that tests hand to a pool of threads.

import { getHeapStatistics } from "node:v8";
import { threadId } from "node:worker_threads";
import { Fault, type Files, type Job, sleep } from "@odradek/base";
import { ownCollect } from "@odradek/network/bounds/at_rest";

const module = import.meta.url;

export interface Summed {
  readonly sum: number;
  readonly threadId: number;
  readonly hasFiles: boolean;
}

export const sumOf: Job<{ readonly numbers: readonly number[] }, Summed> = {
  module,
  name: "sumOf",
  run: ({ numbers }, files: Files) => ({
    sum: numbers.reduce((a, b) => a + b, 0),
    threadId,
    hasFiles: typeof files.open === "function",
  }),
};

export const failing: Job<string, never> = {
  module,
  name: "failing",
  run: (why) => {
    throw new Error(why);
  },
};

export const leaking: Job<undefined, never> = {
  module,
  name: "leaking",
  run: () => {
    for (const kept: number[][] = []; ; ) kept.push(new Array(10_000).fill(0));
  },
};

/** Reads 128 MiB, and returns the most memory that buffers took. Each lives for two scavenges. */
export const readingSlowly: Job<string, number> = {
  module,
  name: "readingSlowly",
  run: async (path, files) => {
    const [file, collect] = [await files.open(path), ownCollect()];
    let peakBytes = 0;
    for (let i = 0; i < 64; i++) {
      const chunk = await file.read(0, 2 ** 21);
      collect("young");
      collect("young");
      peakBytes = Math.max(peakBytes, getHeapStatistics().external_memory - chunk.length);
    }
    await file.close();
    return peakBytes;
  },
};

export const faulty: Job<string, never> = {
  module,
  name: "faulty",
  run: (why) => {
    throw new Fault("disk full", why);
  },
};

export const briefFaulty: Job<string, never> = {
  ...faulty,
  name: "briefFaulty",
  isBrief: true,
};

export const briefSumOf: Job<{ readonly numbers: readonly number[] }, Summed> = {
  ...sumOf,
  name: "briefSumOf",
  isBrief: true,
};

export const briefFailing: Job<string, never> = {
  ...failing,
  name: "briefFailing",
  isBrief: true,
};

export interface Scribbling {
  readonly directory: string;
  /** The job stores its thread id plus one at index 0 once it holds a descriptor and a mapping. */
  readonly cells: Int32Array;
  /** What it does between writes. "block" imitates a system call, until index 1 is set. */
  readonly between: "nothing" | "sleep" | "block";
}

/** Writes to a file forever, and never closes it. */
export const scribble: Job<Scribbling, never> = {
  module,
  name: "scribble",
  run: async ({ directory, cells, between }, files, clock) => {
    const file = await files.open(`${directory}/scribbled`, { create: true });
    file.write([Uint8Array.of(1)], 0);
    file.view(0, 1);
    Atomics.store(cells, 0, threadId + 1);
    Atomics.notify(cells, 0);
    for (;;) {
      if (between === "sleep") await sleep(clock, 3_600_000);
      if (between === "block") Atomics.wait(cells, 1, 0);
      file.write([Uint8Array.of(2)], 0);
    }
  },
};

export const endless: Job<undefined, never> = {
  module,
  name: "endless",
  run: () => new Promise<never>(() => undefined),
};
