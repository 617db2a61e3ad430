// Tests the stored format: fixed bytes of version 1, damaged input, and the shape of large logs.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { hasKind } from "../failure.ts";
import { DEFAULT_TUNING } from "../tuning.ts";
import { decodeFrame, encodeFrame } from "./frame.ts";
import { dataKey, dataName, manifestKey, parseDataKey, parseManifestKey, termOf } from "./keys.ts";
import {
  decodeManifest,
  decodePage,
  EMPTY_MANIFEST,
  encodeManifest,
  type LogManifest,
  type PageEntry,
  type SegmentEntry,
  stateOf,
} from "./manifest.ts";
import { spillPages, walkSegments, withSegment, withStartOffset } from "./manifest_tree.ts";
import { encodeIndex, SegmentIndex } from "./segment_index.ts";

const test = suite("bucket format");

const SEEDED = { seed: 1, numRuns: 100 };
const term = termOf(1, 2, 3);
const EPOCHS = [{ epoch: 1, startOffset: 0 }];
const BLOCK = { endPosition: 100, endOffset: 2, maxTimestamp: 2 ** 63, crc: 2 ** 32 - 1 };
const ABORT = { producerId: 7, firstOffset: 0, lastOffset: 5, lastStableOffset: 6 };
const isCorrupt = (error: unknown): boolean => hasKind(error, "corrupt");

function segmentAt(startOffset: number): SegmentEntry {
  return {
    name: dataName({ startOffset, term, serial: 4 }),
    startOffset,
    endOffset: startOffset + 2,
    sizeBytes: 100,
    firstTimestamp: 5,
    maxTimestamp: 6,
    modifiedMs: 7,
    indexBytes: 8,
    snapshotBytes: 9,
  };
}

class PagedLog {
  manifest: LogManifest = EMPTY_MANIFEST;
  pageBytes = 0;
  readonly #pages = new Map<string, Uint8Array>();
  readonly loadPage = async (page: PageEntry) =>
    decodePage("key", this.#pages.get(page.name) as Uint8Array, page);

  async append(offset: number, pageEntries: number): Promise<void> {
    const extended = withSegment(this.manifest, segmentAt(offset), EPOCHS);
    this.manifest = await spillPages(extended, pageEntries, async (startOffset, bytes) => {
      const name = dataName({ startOffset, term, serial: this.#pages.size });
      this.#pages.set(name, bytes);
      this.pageBytes += bytes.length;
      return name;
    });
  }
}

test("version 1 stays readable, and a later version is rejected with a remedy", () => {
  const text =
    'odradek-manifest 1 c29b765b\n{"startOffset":0,"epochs":[{"epoch":1,"startOffset":0}],' +
    '"entries":[{"name":"00000000000000000000-0000000001-00000000000000000002-0000000003-' +
    '0000000004","startOffset":0,"endOffset":2,"sizeBytes":100,"firstTimestamp":5,' +
    '"maxTimestamp":6,"modifiedMs":7,"indexBytes":8,"snapshotBytes":9}]}';
  const manifest = withSegment(EMPTY_MANIFEST, segmentAt(0), EPOCHS);
  assert.equal(decodeManifest("key", Buffer.from(text)), manifest);
  const later = Buffer.from(text.replace(" 1 ", " 2 "));
  assert.throws(() => decodeManifest("key", later), /version 2, .* upgrade the broker/);
  const rows = [1, 1, 0, 2, 100, 2, 2n ** 63n - 1n, 2 ** 32 - 1, 7, 0, 5, 6];
  const payload = Buffer.from(BigInt64Array.from(rows, BigInt).buffer).swap64();
  assert.equal(encodeIndex(segmentAt(0), [BLOCK], [ABORT]), encodeFrame("index", payload));
});

test("keys parse to their parts, and sort by their numbers", async () => {
  const numbers = fc.tuple(fc.nat(), fc.maxSafeNat(), fc.nat());
  const property = fc.property(numbers, numbers, (a, b) => {
    assert.is(termOf(...a) < termOf(...b), (a[0] - b[0] || a[1] - b[1] || a[2] - b[2]) < 0);
    const manifest = { term: termOf(...a), sequence: b[0] };
    assert.equal(parseManifestKey("p/", manifestKey("p/", manifest)), manifest);
    const data = { term: termOf(...a), startOffset: b[1], serial: b[2] };
    assert.equal(parseDataKey("p/", dataKey("p/", dataName(data), "log")), data);
  });
  await fc.assert(property, SEEDED);
});

test("an invalid field of a manifest is rejected despite a valid checksum", async () => {
  const invalid = fc.jsonValue({ maxDepth: 1 }).filter((value) => typeof value !== "number");
  const property = fc.property(
    fc.constantFrom(...Object.keys(segmentAt(0))),
    invalid,
    (field, value) => {
      for (const entry of [{ ...segmentAt(0), [field]: value }, value]) {
        const bytes = encodeManifest({ ...EMPTY_MANIFEST, entries: [entry as never] });
        assert.throws(() => decodeManifest("key", bytes), isCorrupt);
      }
    },
  );
  await fc.assert(property, SEEDED);
  const oversized = { ...segmentAt(0), indexBytes: 2 ** 31 };
  for (const entries of [[oversized], [segmentAt(0), segmentAt(3)], [segmentAt(2)]]) {
    const bytes = encodeManifest({ ...EMPTY_MANIFEST, entries });
    assert.throws(() => decodeManifest("key", bytes), isCorrupt);
  }
});

test("a changed count, position or length of an index fails despite a valid CRC", async () => {
  const payload = decodeFrame("index", "key", encodeIndex(segmentAt(0), [BLOCK], [ABORT]));
  const property = fc.property(fc.nat(39), fc.integer({ min: 1, max: 255 }), (at, mask) => {
    const changed = payload.map((byte, i) => (i === at ? byte ^ mask : byte));
    for (const bytes of [changed, payload.subarray(0, 2 * at)]) {
      const frame = encodeFrame("index", bytes);
      assert.throws(() => new SegmentIndex("key", frame, segmentAt(0)), isCorrupt);
    }
  });
  await fc.assert(property, SEEDED);
});

test("pages keep exactly the segments from the log start on", async () => {
  const steps = fc.array(fc.tuple(fc.nat(20), fc.nat(25)), { maxLength: 6 });
  const property = fc.asyncProperty(steps, fc.integer({ min: 2, max: 6 }), async (all, size) => {
    const log = new PagedLog();
    let model: SegmentEntry[] = [];
    for (const [appends, advance] of all) {
      for (let i = 0; i < appends; i++) {
        const { endOffset } = stateOf(log.manifest);
        model.push(segmentAt(endOffset));
        await log.append(endOffset, size);
      }
      const start = log.manifest.startOffset + advance;
      const trimmed = await withStartOffset(log.manifest, start, log.loadPage);
      log.manifest = decodeManifest("key", encodeManifest(trimmed));
      model = model.filter(({ endOffset }) => endOffset > start);
      assert.equal(await Array.fromAsync(walkSegments(trimmed, log.loadPage, () => true)), model);
      assert.is(stateOf(trimmed).segmentCount, model.length);
    }
  });
  await fc.assert(property, { ...SEEDED, numRuns: 30 });
});

test("an upload writes as many bytes with 100,000 segments as with 10,000", async () => {
  const log = new PagedLog();
  let count = 0;
  // The mean over whole cycles of the lowest levels of pages.
  const meanBytes = async (from: number): Promise<number> => {
    while (count < from) await log.append(2 * count++, DEFAULT_TUNING.pageEntries);
    let bytes = -log.pageBytes;
    while (count < from + 1024) {
      await log.append(2 * count++, DEFAULT_TUNING.pageEntries);
      bytes += encodeManifest(log.manifest).length;
    }
    return (bytes + log.pageBytes) / 1024;
  };
  const small = await meanBytes(10_000);
  // The upper levels are nearly full here, and spill at 98,305.
  const peak = await meanBytes(97_000);
  const large = await meanBytes(100_000);
  assert.ok(peak < 1.35 * small, `${small} and ${peak} bytes`);
  assert.ok(large < 1.1 * small && large < 16_000, `${small} and ${large} bytes`);
});

test.run();
