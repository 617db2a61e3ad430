// A thread with the calls of a reactor and nothing else: its partitions answer at once.

import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { type Lease, type MappedPlace, systemClock } from "@odradek/base";
import type { FetchAnswer, PartitionService } from "@odradek/broker/partitions/service";
import { type HotLink, ReactorLink } from "@odradek/broker/reactors/link/link";
import { RingPolling } from "@odradek/broker/reactors/ring/polling";
import { portLink } from "@odradek/broker/reactors/ring/port_link";
import { testUuid } from "@odradek/broker/testing/images";

export interface ReactorStart {
  readonly number: number;
  /** For calls by messages, and for messages about rings. */
  readonly ports: readonly [MessagePort, MessagePort];
  /** Undefined: all calls go by messages. */
  readonly rings: readonly [SharedArrayBuffer, SharedArrayBuffer] | undefined;
  readonly idleTurns: number | undefined;
}

export interface CallsToMake {
  /** One append of 1 KB, or one fetch whose bytes are lent and given back. */
  readonly call: "append" | "fetch";
  readonly inFlight: number;
  readonly count: number;
}

const { number, ports, rings, idleTurns } = workerData as ReactorStart;
const MAPPED = new Uint8Array(1 << 16);
const windows = {
  view: ({ start, length }: MappedPlace) => new Uint8Array(MAPPED.buffer, start, length),
  end: () => undefined,
  letGo: () => undefined,
};

function ringLink([first, second]: readonly [SharedArrayBuffer, SharedArrayBuffer]): HotLink {
  const [outgoing, incoming] = number === 0 ? [first, second] : [second, first];
  const polling = new RingPolling(systemClock, idleTurns);
  return portLink({ port: ports[1], outgoing, incoming, polling, windows });
}

const link = new ReactorLink(ports[0], windows, rings && ringLink(rings));
const place: MappedPlace = { window: 4096, windowLength: MAPPED.length, start: 64, length: 1024 };
const lent = (): Lease => ({ bytes: MAPPED, place, release: () => undefined });
const appended = { baseOffset: 5, logAppendTimeMs: -1, logStartOffset: 0 };
const fetched = {
  highWatermark: 9,
  lastStableOffset: 9,
  logStartOffset: 0,
  sizeBytes: 1024,
  aborted: undefined,
  diverging: undefined,
};
link.serve({
  metadata: { endOffset: 0, until: () => undefined },
  partitions: {
    append: (calls) => calls.map(() => appended),
    fetch: (calls) => calls.map(() => ({ ...fetched, lease: lent() })),
  } as Partial<PartitionService> as PartitionService,
  sessions: {} as never,
  shares: {} as never,
  shareSessions: {} as never,
  coordinators: {} as never,
  connections: {} as never,
  moves: {} as never,
});

const ref = { topicId: testUuid(1), partition: 3 };
const batch = new Uint8Array(1024).fill(7);
const wish = { fetchOffset: 5, leaderEpoch: 4, lastFetchedEpoch: -1, bytesMax: 1 << 20 };
const limits = { replicaId: -1, isReadCommitted: false, bytesMax: 1 << 20 };

const CALLS = {
  append: async () => {
    await link.partitions.append([{ ...ref, batch, acks: -1 }], { timeoutMs: 30_000 });
  },
  fetch: async () => {
    const [answer] = await link.partitions.fetch([{ ...ref, ...wish }], limits);
    ((answer as FetchAnswer).lease as Lease).release();
  },
};

parentPort?.on("message", async ({ call, inFlight, count }: CallsToMake) => {
  const ask = CALLS[call];
  let left = count;
  const hand = async (): Promise<void> => {
    while (left-- > 0) await ask();
  };
  await Promise.all(Array.from({ length: inFlight }, hand));
  parentPort?.postMessage("done");
});
