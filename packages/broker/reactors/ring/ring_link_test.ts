// Two reactors on one thread, with a ring for each direction and real message ports to wake them.

import { MessageChannel, type MessagePort } from "node:worker_threads";
import { Bug, Fault, type Lease, type MappedPlace, systemClock } from "@odradek/base";
import { TailRing } from "@odradek/log/reading/tail";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type FakeAnswers, fakePartitions, fetchedBytes } from "../../testing/fake_partitions.ts";
import { testUuid } from "../../testing/images.ts";
import type { AppendCall, FetchAnswer, FetchCall } from "../../partitions/service.ts";
import { RingPolling } from "./polling.ts";
import { ringBuffer } from "./ring.ts";
import { RingLink } from "./ring_link.ts";
import type { RingMessage } from "./sender.ts";
import type { HotService } from "./served_calls.ts";
import { AtomicWords, type SharedMemory } from "./shared_words.ts";

const test = suite("reactors/ring/ring_link");

const TOPIC = testUuid(1);
const TERMS = { timeoutMs: 30 };
const LIMITS = { replicaId: -1, isReadCommitted: false, bytesMax: 5000 };
const WAIT = { ...LIMITS, bytesMin: 10, bytesFound: [3], timeoutMs: 500 };

const METADATA = { endOffset: 0, until: () => undefined };
const appended = (baseOffset: number) => ({ baseOffset, logAppendTimeMs: -1, logStartOffset: 0 });
const append = (batch: Uint8Array, partition = 0): AppendCall => ({
  topicId: TOPIC,
  partition,
  batch,
  acks: -1,
});
const fetch = (partition = 0): FetchCall => ({
  topicId: TOPIC,
  partition,
  fetchOffset: 5,
  leaderEpoch: -1,
  lastFetchedEpoch: -1,
  bytesMax: 1000,
});

interface Pair {
  /** Asks. */
  readonly near: RingLink;
  /** Is asked. */
  readonly far: RingLink;
  /** What `far` got by `send`. */
  readonly taken: unknown[];
  /** Messages that `far` got: sizes, 0 to wake it. */
  readonly messages: number[];
}

interface Terms {
  readonly metadata?: HotService["metadata"];
  readonly partitions?: FakeAnswers;
  readonly written?: () => Promise<void>;
  readonly bytes?: number;
  readonly nearMetadata?: HotService["metadata"];
}

async function between(terms: Terms, use: (pair: Pair) => Promise<void>): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  const rings = [0, 1].map((): SharedMemory => {
    const buffer = ringBuffer(terms.bytes ?? 64 << 10);
    return { buffer, words: new AtomicWords(buffer) };
  }) as [SharedMemory, SharedMemory];
  const taken: unknown[] = [];
  const messages: number[] = [];
  const end = (port: MessagePort, [outgoing, incoming]: readonly SharedMemory[]): RingLink => {
    const link = new RingLink({
      outgoing: outgoing as SharedMemory,
      incoming: incoming as SharedMemory,
      post: (message) => port.postMessage(message, message === 0 ? [] : [message]),
      polling: new RingPolling(systemClock),
      windows: { view: ({ length }) => new Uint8Array(length), end: () => undefined },
      tails: { clock: systemClock, memory: new TailRing() },
      take: (value) => taken.push(value),
    });
    port.on("message", (message: RingMessage) => {
      if (port === port2) messages.push(message === 0 ? 0 : message.byteLength);
      link.receive(message);
    });
    return link;
  };
  const near = end(port1, rings);
  const far = end(port2, [...rings].reverse());
  near.serve({ metadata: terms.nearMetadata ?? METADATA, partitions: fakePartitions() });
  const { metadata = METADATA, written = () => undefined } = terms;
  const partitions = { ...fakePartitions(terms.partitions), written };
  far.serve({ metadata, partitions });
  try {
    await use({ near, far, taken, messages });
  } finally {
    near.end();
    far.end();
    port1.close();
  }
}

test("RingLink brings what was produced, and the answers, in order", async () => {
  const got: number[] = [];
  const partitions: FakeAnswers = {
    append({ batch, partition }) {
      got.push(partition);
      assert.ok(batch.buffer instanceof SharedArrayBuffer, "it was not copied once more");
      assert.ok(batch.every((byte) => byte === partition % 256));
      return appended(partition);
    },
  };
  await between({ partitions }, async ({ near }) => {
    // Far more than the ring holds, and more than one turn brings.
    const numbers = Array.from({ length: 500 }, (_, i) => i);
    const answers = await Promise.all(
      numbers.map((i) => {
        const batch = new Uint8Array(1 + ((i * 37) % 3000)).fill(i);
        const answered = near.partitions.append([append(batch, i)], TERMS);
        // The buffer of a connection is used again.
        batch.fill(0);
        return answered;
      }),
    );
    assert.equal(
      answers,
      numbers.map((i) => [appended(i)]),
    );
    assert.equal(got, numbers);
  });
});

test("RingLink sends what is larger than the ring beside it, in order", async () => {
  const got: string[] = [];
  const partitions: FakeAnswers = {
    append({ batch, partition }) {
      got.push(`${partition}: ${batch.length}`);
      assert.ok(batch.every((byte) => byte === partition));
      return appended(partition);
    },
  };
  await between({ partitions }, async ({ near, messages }) => {
    const sizes = [10, 1 << 20, 20, 20 << 20, 40_000, 30];
    const batches = sizes.map((size, i) => append(new Uint8Array(size).fill(i), i));
    await Promise.all(batches.map((call) => near.partitions.append([call], TERMS)));
    assert.equal(
      got,
      sizes.map((size, i) => `${i}: ${size}`),
    );
    assert.is(messages.filter((size) => size > 0).length, 3);
  });
});

test("RingLink keeps produced bytes in the ring until they are written", async () => {
  const batches: Uint8Array[] = [];
  const writing = Promise.withResolvers<void>();
  const partitions: FakeAnswers = {
    append({ batch }) {
      batches.push(batch);
      return appended(batches.length);
    },
  };
  await between({ partitions, written: () => writing.promise }, async ({ near }) => {
    const ask = (i: number) =>
      near.partitions.append([append(new Uint8Array(9000).fill(i))], TERMS);
    const first = await Promise.all([1, 2, 3, 4, 5, 6].map(ask));
    assert.is(first.length, 6);
    const more = Promise.all([7, 8, 9].map(ask));
    assert.ok(batches.length < 8, "there is no room for it");
    assert.ok(batches.every((batch, i) => batch.every((byte) => byte === i + 1)));
    writing.resolve();
    assert.is((await more).length, 3);
  });
});

test("RingLink refuses appends while tens of megabytes wait for the other reactor", async () => {
  const writing = Promise.withResolvers<void>();
  const partitions: FakeAnswers = { append: () => appended(1) };
  await between({ partitions, written: () => writing.promise }, async ({ near }) => {
    const call = append(new Uint8Array(1 << 20));
    const answers = Array.from({ length: 100 }, () => near.partitions.append([call], TERMS));
    const refused = answers.filter((answer) => !(answer instanceof Promise));
    assert.ok(refused.length > 0 && refused.length < 40, `${refused.length} of 100`);
    const [[refusal] = []] = refused as { readonly refused: string }[][];
    assert.is(refusal?.refused, "REQUEST_TIMED_OUT");
    writing.resolve();
    const settled = await Promise.all(answers);
    const taken = settled.filter(([answer]) => answer !== undefined && "baseOffset" in answer);
    assert.is(taken.length + refused.length, 100);
    assert.equal(await near.partitions.append([call], TERMS), [appended(1)]);
  });
});

test("RingLink lends by place, and a lease comes back once", async () => {
  const place: MappedPlace = { window: 4096, windowLength: 8192, start: 100, length: 300 };
  let released = 0;
  const lent: Lease = { bytes: new Uint8Array(300), place, release: () => released++ };
  const partitions: FakeAnswers = {
    fetch: ({ partition }) =>
      partition === 0
        ? { ...fetchedBytes(new Uint8Array()), lease: lent }
        : fetchedBytes(new Uint8Array(partition), () => released++),
  };
  await between({ partitions }, async ({ near }) => {
    const answers = (await near.partitions.fetch([fetch(0), fetch(7)], LIMITS)) as FetchAnswer[];
    const leases = answers.map(({ lease }) => lease as Lease);
    assert.equal(
      leases.map(({ bytes }) => bytes.length),
      [300, 7],
    );
    const destroyed = new Promise<Error>((resolve) => {
      (leases[0] as Lease).holder = { destroy: resolve };
    });
    lent.holder?.destroy(new Error("They were truncated"));
    assert.is((await destroyed).message, "They were truncated");
    assert.is(released, 0);
    for (const lease of [...leases, ...leases]) lease.release();
    await near.partitions.fetch([], LIMITS);
    assert.is(released, 2);
  });
});

test("RingLink ends a wait over there when the client goes here", async () => {
  const partitions: FakeAnswers = {
    waitForData: async ([call], { signal, bytesFound }) => {
      assert.equal(bytesFound, [3]);
      if (call?.partition === 1) return;
      if (!signal.aborted)
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
    },
  };
  await between({ partitions }, async ({ near: { partitions: far } }) => {
    await far.waitForData([fetch(1)], { ...WAIT, signal: new AbortController().signal });
    const gone = new AbortController();
    const waiting = far.waitForData([fetch(2)], { ...WAIT, signal: gone.signal });
    gone.abort();
    await waiting;
    await far.waitForData([fetch(3)], { ...WAIT, signal: gone.signal });
  });
});

test("RingLink answers with refusals of any shape, and rejects with what was thrown", async () => {
  const refusals = [
    { refused: "INVALID_RECORD", records: [{ index: 3, message: "no key" }], logStartOffset: 4 },
    { refused: "NOT_ENOUGH_REPLICAS", detail: "1 of 2" },
  ] as const;
  const partitions: FakeAnswers = {
    append({ partition }) {
      const refusal = refusals[partition];
      if (refusal !== undefined) return refusal;
      throw partition === 8 ? new Bug("invariant") : new TypeError("a mistake");
    },
  };
  await between({ partitions }, async ({ near }) => {
    const ask = async (partition: number) =>
      await near.partitions.append([append(new Uint8Array(3), partition)], TERMS);
    assert.equal(await ask(0), [refusals[0]]);
    assert.equal(await ask(1), [refusals[1]]);
    const thrown = await Promise.all([8, 9].map((one) => ask(one).catch((error) => error)));
    assert.equal(
      thrown.map((error) => error.message),
      ["invariant", "a mistake"],
    );
    assert.equal(
      thrown.map((error) => error instanceof Bug),
      [true, false],
    );
  });
});

test("RingLink carries values of any shape", async () => {
  const values = [{ kind: "ask", id: 1, args: [{ a: 1 }] }, { kind: "ask", id: 2, args: [] }, "x"];
  await between({}, async ({ near, taken }) => {
    for (const value of values) near.send(value);
    await near.partitions.fetch([], LIMITS);
    assert.equal(taken, values);
  });
});

test("RingLink begins calls when the metadata is there that the asking reactor has", async () => {
  const arrived = Promise.withResolvers<void>();
  const order: string[] = [];
  const metadata = {
    endOffset: 5,
    until(endOffset: number) {
      order.push(`until ${endOffset}`);
      if (order.length === 2) queueMicrotask(arrived.resolve);
      return arrived.promise;
    },
  };
  const partitions: FakeAnswers = {
    append: ({ partition, batch }) => {
      order.push(`append ${partition}: ${batch.length}`);
      return appended(partition);
    },
  };
  const nearMetadata = { ...METADATA, endOffset: 7 };
  await between({ partitions, metadata, nearMetadata }, async ({ near }) => {
    const ask = (partition: number) =>
      near.partitions.append([append(new Uint8Array(partition), partition)], TERMS);
    assert.equal(await Promise.all([ask(1), ask(2)]), [[appended(1)], [appended(2)]]);
  });
  assert.equal(order, ["until 7", "until 7", "append 1: 1", "append 2: 2"]);
});

test("RingLink.end rejects what was asked, and gives back what was lent", async () => {
  let released = 0;
  const ended = Promise.withResolvers<void>();
  const partitions: FakeAnswers = {
    fetch: () => fetchedBytes(new Uint8Array(3), () => released++),
    waitForData: (_, { signal }) => {
      signal.addEventListener("abort", () => ended.resolve());
      return ended.promise;
    },
  };
  await between({ partitions }, async ({ near, far }) => {
    const failure = async (asked: unknown): Promise<void> => {
      const error = await Promise.resolve(asked).catch((cause: unknown) => cause);
      assert.ok(error instanceof Fault && error.kind === "process", String(error));
    };
    const [answer] = await near.partitions.fetch([fetch()], LIMITS);
    const { signal } = new AbortController();
    const waiting = near.partitions.waitForData([fetch()], { ...WAIT, signal });
    await near.partitions.fetch([], LIMITS);
    for (const link of [near, far]) link.end();
    await Promise.all([failure(waiting), ended.promise]);
    assert.is(released, 1);
    (answer as FetchAnswer).lease?.release();
    await failure(near.partitions.fetch([fetch()], LIMITS));
    await failure(near.partitions.append([append(new Uint8Array(9))], TERMS));
    assert.is(released, 1);
  });
});

test("bytes that were truncated during the fetch are not lent", async () => {
  const lease: Lease = { bytes: new Uint8Array(9), isRevoked: true, release: () => undefined };
  const partitions: FakeAnswers = { fetch: () => ({ ...fetchedBytes(lease.bytes), lease }) };
  await between({ partitions }, async ({ near }) => {
    const [answer] = await near.partitions.fetch([fetch()], LIMITS);
    assert.is((answer as { refused?: string }).refused, "NOT_LEADER_OR_FOLLOWER");
  });
});

test.run();
