// Fetches in a session, of which partitions rest: what clients hear, and what it costs.
// Runs in test:full.

import { nodeId, revokeLease, sleep, type Uuid } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, type Endpoint } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { readBatches } from "@odradek/protocol/records/batch";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionService } from "../partitions/service.ts";
import { fetchedBy } from "../replica/isr/followers.ts";
import { deleteRecordsBefore } from "../replica/writing/removal.ts";
import type { SessionCache } from "../sessions/session_cache.ts";
import { fetchedBytes } from "../testing/fake_partitions.ts";
import { clusterImage, type PartitionSketch, partitionImage, testUuid } from "../testing/images.ts";
import { type ServiceBench, ownedPartitions } from "../testing/owned.ts";
import { ask } from "../testing/requests.ts";
import { sessionCache } from "../testing/session_caches.ts";
import { appendTo, batchOf } from "../testing/world.ts";
import { fetchEndpoint } from "./fetch.ts";

const test = suite("requests/fetch_reading");

const TOPIC: Uuid = testUuid(1);
const VERSION = 17;
const CONSUMER = -1;
const FOLLOWER = 2;
const EVICTABLE_MS = 120_000;

interface Bench {
  readonly owned: ServiceBench;
  readonly cache: SessionCache;
  readonly endpoint: Endpoint;
  /** How many partitions each read was for. */
  readonly reads: number[];
}

/** A topic that this broker leads. No `hasRest`, and `readMs`: as with several reactors. */
async function bench(
  partitions: readonly PartitionSketch[],
  { hasRest = true, readMs }: { readonly hasRest?: boolean; readonly readMs?: number } = {},
): Promise<Bench> {
  const owned = ownedPartitions();
  const draft = { topics: [{ name: "t", id: TOPIC, partitions }] };
  await owned.apply(draft);
  const { service, world: { clock } } = owned;
  const image = clusterImage(draft);
  const reads: number[] = [];
  const counting: Partial<PartitionService> = {
    fetch(calls, limits) {
      reads.push(calls.length);
      if (readMs === undefined) return service.fetch(calls, limits);
      return sleep(clock, readMs).then(() => service.fetch(calls, limits));
    },
    waitForData: (calls, terms) => service.waitForData(calls, terms),
    ...(hasRest && { rest: (call, wish) => service.rest(call, wish) }),
  };
  const cache = sessionCache({ clock, slots: 1 });
  const endpoint = fetchEndpoint({
    image: () => image,
    partitions: counting as PartitionService,
    sessions: cache,
    hooks: allowAll,
    clock,
    config: configOf({}),
  });
  return { owned, cache, endpoint, reads };
}

/** What a client knows of a partition. */
interface Known {
  offset: number;
  highWatermark: number;
  logStartOffset: number;
}

/** A consumer or a follower that goes on in one session as long as it has one. */
class Client {
  readonly known = new Map<number, Known>();
  readonly #bench: Bench;
  readonly #replicaId: number;
  readonly #named = new Map<number, number>();
  /** Not wanted any more, which the broker does not know yet. */
  readonly #left = new Map<number, Known>();
  #sessionId = 0;
  #epoch = 0;

  constructor(bench: Bench, replicaId: number) {
    this.#bench = bench;
    this.#replicaId = replicaId;
  }

  /** Or no more, if it was wanted. */
  want(partition: number): void {
    const known = this.known.get(partition);
    const fresh = { offset: 0, highWatermark: -1, logStartOffset: 0 };
    if (known === undefined) this.known.set(partition, this.#left.get(partition) ?? fresh);
    else this.#left.set(partition, known);
    if (known !== undefined) this.known.delete(partition);
  }

  /** What it hears: `partition: error or offsets`. */
  async fetch(maxWaitMs: number): Promise<string> {
    const { answer, held } = await ask(Fetch, this.#bench.endpoint, {
      version: VERSION,
      body: this.#body(maxWaitMs),
    });
    for (const lease of held) lease.release();
    if (answer === undefined) throw new Error("It was not answered");
    if (answer.errorCode !== 0) {
      this.#epoch = 0;
      return errorName(answer.errorCode);
    }
    this.#sessionId = answer.sessionId;
    this.#epoch = answer.sessionId === 0 ? 0 : this.#epoch + 1;
    const partitions = answer.responses.flatMap((topic) => topic.partitions);
    return partitions.map((one) => `${one.partitionIndex}: ${this.#take(one)}`).join(", ");
  }

  #body(maxWaitMs: number) {
    const isNew = this.#epoch === 0;
    const forgotten = [...this.#named.keys()].filter((partition) => !this.known.has(partition));
    if (isNew) this.#named.clear();
    this.#left.clear();
    const news = [...this.known].filter(([at, { offset }]) => this.#named.get(at) !== offset);
    for (const partition of forgotten) this.#named.delete(partition);
    for (const [partition, { offset }] of news) this.#named.set(partition, offset);
    return {
      replicaState: { replicaId: this.#replicaId },
      maxWaitMs,
      minBytes: 1,
      sessionId: this.#sessionId,
      sessionEpoch: this.#epoch,
      topics: [{
        topicId: TOPIC,
        partitions: news.map(([partition, { offset, logStartOffset }]) => ({
          partition,
          fetchOffset: BigInt(offset),
          logStartOffset: this.#replicaId < 0 ? -1n : BigInt(logStartOffset),
          partitionMaxBytes: 300,
        })),
      }],
      forgottenTopicsData: isNew ? [] : [{ topicId: TOPIC, partitions: forgotten }],
    };
  }

  #take(answer: {
    readonly partitionIndex: number;
    readonly errorCode: number;
    readonly highWatermark: bigint;
    readonly logStartOffset: bigint;
    readonly records: Uint8Array | null;
  }): string {
    const known = this.known.get(answer.partitionIndex);
    if (known === undefined) return "nobody asked";
    const error = errorName(answer.errorCode);
    if (error === "OFFSET_OUT_OF_RANGE") {
      known.offset = this.#bench.owned.find(TOPIC, answer.partitionIndex).log.logStartOffset;
    }
    if (error !== "NONE") return error;
    for (const { nextOffset } of readBatches(answer.records ?? new Uint8Array(0))) {
      known.offset = nextOffset;
    }
    known.highWatermark = Number(answer.highWatermark);
    known.logStartOffset = Number(answer.logStartOffset);
    return `${known.offset} of ${known.highWatermark} from ${known.logStartOffset}`;
  }
}

const REPLICATED: PartitionSketch = { replicas: [1, 2, 3] };

type Step = readonly [what: (typeof STEPS)[number], partition: number];
const MOVES = ["append", "append", "follow", "follow", "delete"] as const;
const STEPS = [...MOVES, "lead", "lose", "put out", "let in", "want", "evict"] as const;

/** What happens to a partition, whoever reads it; `others` follow it, too. */
function move({ owned }: Bench, [what, index]: Step, others: readonly number[]): void {
  const partition = owned.find(TOPIC, index);
  const { leaderEpoch, isLeader, leaderId: leader, log: { endOffset: offset } } = partition;
  if (what === "append" && isLeader) void appendTo(partition, batchOf(["0123456789"]), 1);
  if (what === "follow" && isLeader) {
    const told = { offset, startOffset: 0, brokerEpoch: -1, leaderEpoch };
    for (const id of others) fetchedBy(partition, nodeId(id), told);
  }
  if (what === "delete" && isLeader) deleteRecordsBefore(partition, -1);
  const same = { ...REPLICATED, partition: index, leaderEpoch, leader };
  const next = { ...same, leader: 1, leaderEpoch: leaderEpoch + 1 };
  if (what === "lead") partition.follow(partitionImage(next));
  if (what === "lose") partition.follow(partitionImage({ ...next, leader: 3 }));
  if (what === "put out") partition.follow(partitionImage({ ...same, isr: [1, 3] }));
  if (what === "let in") partition.follow(partitionImage(same));
}

interface Round {
  readonly before: readonly Step[];
  /** While a fetch waits, one every 10 ms. */
  readonly meanwhile: readonly Step[];
}

const PARTITIONS = 4;

/** What a client has heard in each round, and when; in the end everything is told. */
async function heard(
  rounds: readonly Round[],
  { replicaId, hasRest }: { readonly replicaId: number; readonly hasRest: boolean },
): Promise<{ readonly lines: readonly string[]; readonly bench: Bench; readonly client: Client }> {
  const made = await bench(Array.from({ length: PARTITIONS }, () => REPLICATED), { hasRest });
  const { clock } = made.owned.world;
  const client = new Client(made, replicaId);
  const others = [2, 3].filter((id) => id !== replicaId);
  for (let i = 0; i < PARTITIONS; i++) client.want(i);
  const lines: string[] = [];
  const fetch = async (maxWaitMs: number): Promise<void> => {
    const line = await clock.runFor(client.fetch(maxWaitMs));
    lines.push(`${Math.round(clock.monotonic())} ${line}`);
  };
  for (const { before, meanwhile } of rounds) {
    for (const step of before) {
      if (step[0] === "want") client.want(step[1]);
      else if (step[0] === "evict") await evict(made);
      else move(made, step, others);
    }
    meanwhile.forEach((step, i) => clock.schedule(10 * i + 5, () => move(made, step, others)));
    await fetch(100);
    await clock.runUntil(clock.monotonic() + 100);
  }
  for (let i = 0; i < PARTITIONS; i++) move(made, ["lead", i], others);
  for (let i = 0; i < 40; i++) {
    for (let one = 0; one < PARTITIONS; one++) move(made, ["follow", one], others);
    await fetch(1);
  }
  return { lines, bench: made, client };
}

/** Somebody else gets the only session. */
async function evict(made: Bench): Promise<void> {
  const { clock } = made.owned.world;
  await clock.runUntil(clock.monotonic() + EVICTABLE_MS);
  const other = new Client(made, CONSUMER);
  other.want(0);
  await clock.runFor(other.fetch(0));
  await clock.runUntil(clock.monotonic() + EVICTABLE_MS);
}

const step = fc.tuple(fc.constantFrom(...STEPS), fc.nat(PARTITIONS - 1));
const round: fc.Arbitrary<Round> = fc.record({
  before: fc.array(step, { maxLength: 4 }),
  meanwhile: fc.array(step, { maxLength: 3 }),
});

for (const [name, replicaId] of [["consumer", CONSUMER], ["follower", FOLLOWER]] as const) {
  test(`Fetch tells a ${name} the same where partitions rest, and misses nothing`, async () => {
    const rounds = fc.array(round, { maxLength: 8 });
    await fc.assert(
      fc.asyncProperty(rounds, async (all) => {
        const rested = await heard(all, { replicaId, hasRest: true });
        const read = await heard(all, { replicaId, hasRest: false });
        assert.equal(rested.lines, read.lines);
        for (const [index, { offset, highWatermark, logStartOffset }] of rested.client.known) {
          const { log, ...partition } = rested.bench.owned.find(TOPIC, index);
          assert.is(offset, log.endOffset, JSON.stringify(partition));
          assert.is(logStartOffset, log.logStartOffset);
          assert.is(highWatermark, log.endOffset);
        }
      }),
      { numRuns: 60 },
    );
  });
}

for (const [name, replicaId] of [["consumer", CONSUMER], ["follower", FOLLOWER]] as const) {
  test(`Fetch of a ${name} reads of 1,000 partitions only what has moved`, async () => {
    const made = await bench(Array.from({ length: 1000 }, () => ({ replicas: [1, 2] })));
    const { owned: { world: { clock } }, reads } = made;
    const client = new Client(made, replicaId);
    for (let i = 0; i < 1000; i++) client.want(i);
    const fetch = async (): Promise<string> => await clock.runFor(client.fetch(500));
    for (let i = 0; i < 2; i++) await fetch();
    reads.length = 0;
    assert.is(await fetch(), "");
    assert.equal(reads, []);
    reads.length = 0;
    clock.schedule(100, () => {
      move(made, ["append", 77], [2]);
      if (replicaId === CONSUMER) move(made, ["follow", 77], [2]);
    });
    assert.ok((await fetch()).startsWith("77: 1 of "));
    assert.equal(reads, [1]);
    reads.length = 0;
    await fetch();
    assert.ok(reads.every((count) => count <= 1), `${reads}`);
  });
}

for (const [name, replicaId] of [["consumer", CONSUMER], ["follower", FOLLOWER]] as const) {
  test(`Fetch of a ${name} notices records that arrive during a slow read`, async () => {
    const made = await bench([{ replicas: [1, 2] }, { replicas: [1, 2] }], { readMs: 10 });
    const { clock } = made.owned.world;
    const client = new Client(made, replicaId);
    const fetch = async (): Promise<string> => await clock.runFor(client.fetch(500));
    client.want(0);
    for (let i = 0; i < 2; i++) await fetch();
    client.want(1);
    clock.schedule(5, () => {
      move(made, ["append", 0], [2]);
      if (replicaId === CONSUMER) move(made, ["follow", 0], [2]);
    });
    const startMs = clock.monotonic();
    assert.match(await fetch(), "0: 1 of ");
    const waitedMs = clock.monotonic() - startMs;
    assert.ok(waitedMs < 100, `waited for ${waitedMs} ms`);
  });
}

test("Fetch leaves nobody at partitions when its session has gone", async () => {
  const made = await bench([REPLICATED, REPLICATED]);
  const { owned, cache } = made;
  const { clock } = owned.world;
  const watchers = (): number[] => [0, 1].map((index) => owned.find(TOPIC, index).waiters.size);
  const client = new Client(made, CONSUMER);
  client.want(0);
  client.want(1);
  for (let i = 0; i < 2; i++) await clock.runFor(client.fetch(10));
  assert.equal(watchers(), [1, 1]);
  client.want(1);
  await clock.runFor(client.fetch(10));
  assert.equal(watchers(), [1, 0], "it was forgotten");
  await evict(made);
  assert.is(cache.count, 1);
  assert.equal(watchers(), [0, 0]);
});

test("Fetch reads everything again where a session gets another reader", async () => {
  const made = await bench([REPLICATED, REPLICATED]);
  const { endpoint, reads, owned: { world: { clock } } } = made;
  const fetch = (more: object) =>
    clock.runFor(ask(Fetch, endpoint, { version: VERSION, body: { ...BARE, ...more } }));
  const partitions = [0, 1].map((partition) => ({
    partition,
    fetchOffset: 0n,
    partitionMaxBytes: 100,
  }));
  const { answer } = await fetch({ sessionEpoch: 0, topics: [{ topicId: TOPIC, partitions }] });
  const sessionId = answer?.sessionId ?? 0;
  for (let sessionEpoch = 1; sessionEpoch < 3; sessionEpoch++) {
    await fetch({ sessionId, sessionEpoch });
  }
  reads.length = 0;
  await fetch({ sessionId, sessionEpoch: 3 });
  await fetch({ sessionId, sessionEpoch: 4, isolationLevel: 1 });
  await fetch({ sessionId, sessionEpoch: 5, isolationLevel: 1 });
  await fetch({ sessionId, sessionEpoch: 6, isolationLevel: 1, minBytes: 2 });
  assert.equal(reads, [2, 2]);
});

for (const step of ["reads others", "waits for a session slot"]) {
  test(`a partition that is truncated while the fetch ${step} gets an error`, async () => {
    const { clock } = ownedPartitions().world;
    const topics = [{ name: "t", id: TOPIC, partitions: [REPLICATED, REPLICATED] }];
    let released = 0;
    const reads = [0, 1].map(() => fetchedBytes(new Uint8Array(70), () => released++));
    const truncateDuring = async <T>(current: string, result: T): Promise<T> => {
      await sleep(clock, 1500);
      if (current === step) revokeLease(reads[0]?.lease, new Error("They were truncated"));
      return result;
    };
    const sessions = sessionCache({ clock, slots: 1 });
    sessions.create = () => truncateDuring("waits for a session slot", 0);
    const endpoint = fetchEndpoint({
      image: () => clusterImage({ topics }),
      partitions: { fetch: () => truncateDuring("reads others", reads) } as never,
      sessions,
      hooks: allowAll,
      clock,
      config: configOf({}),
    });
    const from = { fetchOffset: 0n, partitionMaxBytes: 1000 };
    const partitions = [0, 1].map((partition) => ({ partition, ...from }));
    const body = { ...BARE, sessionEpoch: 0, topics: [{ topicId: TOPIC, partitions }] };
    const { answer } = await clock.runFor(ask(Fetch, endpoint, { version: VERSION, body }));
    const errors = answer?.responses[0]?.partitions.map(({ errorCode }) => errorName(errorCode));
    assert.equal(errors, ["NOT_LEADER_OR_FOLLOWER", "NONE"]);
    assert.ok(released > 0);
  });
}

test("a fetch that fails for lack of tiered storage releases its local records", async () => {
  const { clock } = ownedPartitions().world;
  let released = 0;
  const lease = { bytes: new Uint8Array(100), release: () => void released++ };
  const offsets = { highWatermark: 1, lastStableOffset: 1, logStartOffset: 0 };
  const reads = [{ ...offsets, lease, sizeBytes: 100 }, { ...offsets, sizeBytes: 0, remote: {} }];
  const endpoint = fetchEndpoint({
    image: () => clusterImage({ topics: [{ name: "t", id: TOPIC, partitions: [{}, {}] }] }),
    partitions: { fetch: () => reads } as never,
    sessions: sessionCache({ clock, slots: 1 }),
    hooks: allowAll,
    clock,
    config: configOf({}),
  });
  const from = { fetchOffset: 0n, partitionMaxBytes: 1000 };
  const partitions = [0, 1].map((partition) => ({ partition, ...from }));
  const body = { ...BARE, topics: [{ topicId: TOPIC, partitions }] };
  const { answer } = await clock.runFor(ask(Fetch, endpoint, { version: VERSION, body }));
  assert.equal([errorName(answer?.errorCode ?? 0), released], ["UNKNOWN_SERVER_ERROR", 1]);
});

const BARE = { maxWaitMs: 0, minBytes: 1, topics: [] };

test.run();
