// Which dead letters of a partition were resent. It is kept as an offset of a group: all before the
// committed offset were, and its metadata, which Kafka limits to 4096 bytes, tells of those behind:
//
//   odradek:resent:1 DEFLATED
//
// Unpacked, these are lengths in base 36, in turn of stretches that were not resent and that were.

import { deflateRawSync, inflateRawSync } from "node:zlib";

const MARK = "odradek:resent:1";
const LENGTH_MAX = 4000;
const BASE = 36;

/** From the first offset to the one before `end`. */
interface OffsetStretch {
  readonly first: number;
  readonly end: number;
}

export interface KeptOffsets {
  readonly offset: number;
  readonly metadata: string;
}

export class ResentOffsets {
  /** In order, with gaps between them. */
  readonly #stretches: OffsetStretch[];

  constructor(stretches: readonly OffsetStretch[] = []) {
    this.#stretches = [...stretches];
  }

  /** Metadata of others counts for nothing: then only the offset does. */
  static from({ offset, metadata }: KeptOffsets): ResentOffsets {
    const stretches = offset > 0 ? [{ first: 0, end: offset }] : [];
    let at = offset;
    for (const [open, resent] of lengthsIn(metadata)) {
      const first = at + open;
      at = first + resent;
      stretches.push({ first, end: at });
    }
    return new ResentOffsets(stretches);
  }

  has(offset: number): boolean {
    const found = this.#stretches[this.#indexOf(offset + 1)];
    return found !== undefined && offset >= found.first;
  }

  /** The number of resent offsets from `start` to below `limit`. */
  countIn(start: number, limit: number): number {
    return this.#stretches.reduce(
      (sum, { first, end }) => sum + Math.max(0, Math.min(end, limit) - Math.max(first, start)),
      0,
    );
  }

  /** Those from `first` to the one before `end` are resent as well. */
  add({ first, end }: OffsetStretch): void {
    const from = this.#indexOf(first);
    let to = from;
    let joined = { first, end };
    for (let one = this.#stretches[to]; one !== undefined && one.first <= end;) {
      joined = { first: Math.min(joined.first, one.first), end: Math.max(joined.end, one.end) };
      one = this.#stretches[++to];
    }
    this.#stretches.splice(from, to - from, joined);
  }

  /** The first stretch that ends there or later. */
  #indexOf(end: number): number {
    let low = 0;
    let high = this.#stretches.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#stretches[middle] as OffsetStretch).end < end) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Undefined: there are too many stretches to be kept. */
  kept(): KeptOffsets | undefined {
    const [lowest] = this.#stretches;
    const offset = lowest?.first === 0 ? lowest.end : 0;
    const lengths: string[] = [];
    let at = offset;
    for (const { first, end } of this.#stretches) {
      if (end <= offset) continue;
      lengths.push((first - at).toString(BASE), (end - first).toString(BASE));
      at = end;
    }
    if (lengths.length === 0) return { offset, metadata: "" };
    const metadata = `${MARK} ${deflateRawSync(lengths.join(" ")).toString("base64")}`;
    return metadata.length > LENGTH_MAX ? undefined : { offset, metadata };
  }
}

function lengthsIn(metadata: string): [open: number, resent: number][] {
  const [mark, packed = ""] = metadata.split(" ");
  if (mark !== MARK) return [];
  const lengths = unpacked(packed)
    .split(" ")
    .map((text) => Number.parseInt(text, BASE));
  const pairs: [number, number][] = [];
  for (let i = 0; i + 1 < lengths.length; i += 2) {
    const [open = 0, resent = 0] = lengths.slice(i, i + 2);
    if (!(open > 0 && resent > 0)) return [];
    pairs.push([open, resent]);
  }
  return pairs;
}

/** "": it is damaged. */
function unpacked(text: string): string {
  try {
    return inflateRawSync(Buffer.from(text, "base64")).toString();
  } catch {
    return "";
  }
}
