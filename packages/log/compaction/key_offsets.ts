// The greatest offset of each key in the part of a log that is compacted: what a round is about.

/** Every byte is a character of its own. */
const BYTES = new TextDecoder("windows-1252");
/** What an entry costs beside its key, roughly. */
const ENTRY_BYTES = 64;
/** A Map throws above 2^24 entries, and `isFull` is checked only between batches. */
const ENTRIES_MAX = 2 ** 23;

export class KeyOffsets {
  readonly #offsets = new Map<string, number>();
  readonly #bytesMax: number;
  #bytes = 0;
  /** Everything below has been looked at. */
  endOffset: number;

  constructor(bytesMax: number, startOffset: number) {
    this.#bytesMax = bytesMax;
    this.endOffset = startOffset;
  }

  get size(): number {
    return this.#offsets.size;
  }

  /** An empty map is never full, so every round makes progress. */
  get isFull(): boolean {
    return this.#bytes >= Math.max(1, this.#bytesMax) || this.size >= ENTRIES_MAX;
  }

  set(key: Uint8Array, offset: number): void {
    const text = BYTES.decode(key);
    if (!this.#offsets.has(text)) this.#bytes += ENTRY_BYTES + key.length;
    this.#offsets.set(text, offset);
  }

  /** Whether a record is the last one of its key, as far as this round looks. */
  isLast(key: Uint8Array, offset: number): boolean {
    return offset >= (this.#offsets.get(BYTES.decode(key)) ?? -1);
  }
}
