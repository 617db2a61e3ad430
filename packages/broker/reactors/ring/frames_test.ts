// What is written as a frame comes out of it again, whatever is absent in it.

import { nodeId, type Uuid } from "@odradek/base";
import { errors, type ErrorName } from "@odradek/protocol/errors";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readAppend, readAppended, writeAppend, writeAppended } from "./append_frames.ts";
import { readFetch, readWait, writeFetch, writeWait } from "./fetch_frames.ts";
import { readFetched, writeFetched } from "./fetched_frames.ts";
import { FlatReader, FlatWriter } from "./flat_fields.ts";
import { FRAME, type FrameOutput, readFailed, writeFailed } from "./frames.ts";
import { ValuePacker, ValueUnpacker } from "./packed.ts";

const test = suite("reactors/ring/frames");

/** Quick, and the same each time. */
const RUNS = { numRuns: 200, seed: 30 };

/** Frames are written into one buffer, one after another, and never beyond what was asked for. */
class Wire implements FrameOutput {
  readonly #buffer = new SharedArrayBuffer(1 << 16);
  readonly #writer = new FlatWriter();
  readonly #reader = new FlatReader();
  #bytesMax = 0;

  begin(bytesMax: number): FlatWriter {
    this.#bytesMax = bytesMax;
    this.#writer.into(this.#buffer, 0);
    return this.#writer;
  }

  end(): void {
    assert.ok(this.#writer.at <= this.#bytesMax, `${this.#writer.at} > ${this.#bytesMax}`);
  }

  /** Behind the first byte, which is `kind`. */
  read(kind: number): FlatReader {
    this.#reader.from(this.#buffer, 0);
    assert.is(this.#reader.byte(), kind);
    return this.#reader;
  }

  /** Nothing was written that was not read. */
  checkRead(): void {
    assert.is(this.#reader.at, this.#writer.at);
  }
}

const offset = fc.maxSafeInteger();
const int = fc.integer();
const text = fc.string({ unit: "binary", maxLength: 30 });
// Few, so that they come again.
const topicId = fc.integer({ min: 0, max: 9 }).map((id) => String(id).repeat(22) as Uuid);
const bytes = fc.uint8Array({ maxLength: 3000 });
const place = { topicId, partition: int };
const record = <T extends object>(keys: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.record<T>(keys, { noNullPrototype: true });
/** Some of the keys are absent. */
const some = <T extends object>(keys: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.record(keys, { requiredKeys: [], noNullPrototype: true });
const joined = <A extends object, B extends object>(a: fc.Arbitrary<A>, b: fc.Arbitrary<B>) =>
  fc.tuple(a, b).map(([left, right]) => ({ ...left, ...right }));

const names = Object.keys(errors) as ErrorName[];
const refused = joined(
  record({ refused: fc.constantFrom(...names) }),
  some({ detail: text, logStartOffset: offset }),
);

test("an append comes over as it was asked and answered", async () => {
  const wire = new Wire();
  const plain = record({ ...place, acks: fc.constantFrom(-1, 0, 1), batch: bytes });
  const transaction = record({ transactionalId: text, adds: fc.boolean() });
  const usual = fc.oneof(plain, joined(plain, record({ transaction })));
  const call = fc.oneof(usual, joined(usual, record({ isFlooding: fc.constant(true as const) })));
  const ask = record({
    id: offset,
    metadataEnd: offset,
    timeoutMs: int,
    calls: fc.array(call, { maxLength: 4 }),
  });
  await fc.assert(
    fc.property(ask, (asked) => {
      writeAppend(wire, asked);
      assert.equal(readAppend(wire.read(FRAME.append)), asked);
      wire.checkRead();
    }),
    RUNS,
  );
  const answer = { baseOffset: offset, logAppendTimeMs: offset, logStartOffset: offset };
  const outcomes = fc.array(fc.oneof(record(answer), refused), { maxLength: 5 });
  await fc.assert(
    fc.property(offset, outcomes, (id, answered) => {
      assert.ok(writeAppended(wire, id, answered));
      const from = wire.read(FRAME.appended);
      assert.is(from.number(), id);
      assert.equal(readAppended(from), answered);
      wire.checkRead();
    }),
    RUNS,
  );
});

const terms = joined(
  record({ replicaId: int, isReadCommitted: fc.boolean() }),
  some({ brokerEpoch: offset, mayReadFollower: fc.boolean(), rack: text, listener: text }),
);
const fetchCalls = fc.array(
  joined(
    record({
      ...place,
      fetchOffset: offset,
      leaderEpoch: int,
      lastFetchedEpoch: int,
      bytesMax: offset,
    }),
    some({ highWatermark: offset, logStartOffset: offset }),
  ),
  { maxLength: 5 },
);

test("a fetch, and one that waits, come over as they were asked", async () => {
  const wire = new Wire();
  const head = { id: offset, metadataEnd: offset, calls: fetchCalls };
  const limits = joined(terms, record({ bytesMax: offset }));
  await fc.assert(
    fc.property(record({ ...head, limits }), (asked) => {
      writeFetch(wire, asked);
      assert.equal(readFetch(wire.read(FRAME.fetch)), asked);
      wire.checkRead();
    }),
    RUNS,
  );
  const bytesFound = fc.array(offset, { maxLength: 5 });
  const until = record({ bytesMin: offset, timeoutMs: fc.double({ noNaN: true }), bytesFound });
  await fc.assert(
    fc.property(record({ ...head, terms: joined(terms, until) }), (asked) => {
      writeWait(wire, asked);
      assert.equal(readWait(wire.read(FRAME.wait)), asked);
      wire.checkRead();
    }),
    RUNS,
  );
});

test("what was fetched comes over by place or by its bytes", async () => {
  const wire = new Wire();
  const mapped = record({ window: offset, windowLength: offset, start: offset, length: offset });
  const lease = fc.oneof(
    record({ lent: offset, place: mapped, bytes: fc.constant(undefined) }),
    record({ lent: offset, place: fc.constant(undefined), bytes }),
  );
  const transaction = {
    producerId: offset,
    firstOffset: offset,
    lastOffset: offset,
    lastStableOffset: offset,
  };
  const part = record({
    highWatermark: offset,
    lastStableOffset: offset,
    logStartOffset: offset,
    lease: fc.option(lease, { nil: undefined }),
    sizeBytes: offset,
    aborted: fc.option(fc.array(record(transaction), { maxLength: 3 }), { nil: undefined }),
    diverging: fc.option(record({ epoch: int, endOffset: offset }), { nil: undefined }),
  });
  const nearer = record({ nearer: fc.option(int.map(nodeId), { nil: undefined }) });
  const known = fc.oneof(joined(part, nearer), refused);
  const parts = fc.array(known, { maxLength: 4 });
  await fc.assert(
    fc.property(offset, parts, (id, fetched) => {
      assert.ok(writeFetched(wire, id, fetched));
      const from = wire.read(FRAME.fetched);
      assert.is(from.number(), id);
      assert.equal(readFetched(from), fetched);
      wire.checkRead();
    }),
    RUNS,
  );
});

test("refused records have no flat fields", () => {
  const wire = new Wire();
  const records = [{ index: 3, message: "no key" }];
  assert.not(writeAppended(wire, 1, [{ refused: "INVALID_RECORD", records }]));
  assert.not(writeFetched(wire, 1, [{ refused: "INVALID_RECORD", records }]));
});

test("a call that has failed comes over with its reason", () => {
  const wire = new Wire();
  const failed = { id: 7, why: "Kein Platz für „x“", isBug: true };
  writeFailed(wire, failed);
  assert.equal(readFailed(wire.read(FRAME.failed)), failed);
  wire.checkRead();
});

test("FlatWriter.known sends a text once, and again where others have taken its place", () => {
  const wire = new Wire();
  const sizes = new Map<string, number>();
  for (const value of ["a", "a", ...Array.from({ length: 4096 }, (_, i) => `x${i}`), "a"]) {
    const to = wire.begin(100);
    to.byte(1);
    to.known(value);
    wire.end();
    sizes.set(value, to.at);
    if (value === "a" && sizes.size === 1) assert.ok([3, 8].includes(to.at));
    assert.is(wire.read(1).known(), value);
  }
  assert.is(sizes.get("a"), 8);
});

test("ValueUnpacker gives what was packed, of any shape", async () => {
  const packer = new ValuePacker();
  const unpacker = new ValueUnpacker();
  const value = fc.oneof(
    record({ kind: text, id: offset, args: fc.array(fc.oneof(int, text, fc.boolean())) }),
    record({ id: offset, value: fc.option(record({ a: text, b: offset })) }),
    record({
      bytes,
      nothing: fc.constant(undefined),
      many: fc.bigInt({ min: 0n, max: 1n << 62n }),
    }),
  );
  await fc.assert(
    fc.property(value, (packed) => {
      assert.equal(plain(unpacker.unpack(packer.pack(packed))), packed);
    }),
    RUNS,
  );
});

/** As bytes come out as a Buffer. */
function plain(value: unknown): unknown {
  const { bytes: found } = value as { bytes?: Uint8Array };
  return found === undefined ? value : { ...(value as object), bytes: new Uint8Array(found) };
}

test.run();
