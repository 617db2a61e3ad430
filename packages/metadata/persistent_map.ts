// An immutable map with string keys. Each change makes a new version that shares nearly all memory
// with the one before, so that changing one topic, or one offset of a group, copies little.
//
// A compressed hash trie (Bagwell; "CHAMP", Steindorfer and Vinju 2015): each node takes 5 bits of
// the hash and holds, packed by two bitmaps, entries and the nodes below.
//
//   data 0b…0101, nodes 0b…1000   →   slots [key, value, key, value, node]
//
// Below the last bits of the hash a node holds entries of one hash, however many.
//
// For many changes in a row whose intermediate versions nobody sees, pass one `Edit` to all: nodes
// that were created under it are changed in place (Clojure's transients).

const BITS = 5;
const MASK = 31;
/** Here no bits of the hash are left. */
const BOTTOM = 35;

const ABSENT = Symbol("absent");
/** The content of an empty node, which is replaced and never changed. */
const NOTHING: Shape = { data: 0, nodes: 0, slots: [] };

/**
 * The right to change in place all nodes that were created under it. Use a new one after a version
 * was shown to others, since that version must not change any more.
 */
export class Edit {}

interface Entry<V> {
  readonly key: string;
  readonly hash: number;
  readonly value: V;
  readonly edit: Edit | undefined;
}

/** A node of the trie, for code that caches a result for each. Versions share unchanged nodes. */
export interface TrieNode<V> {
  /** The cache of `MapSummary`. A change in place clears it. */
  summary: unknown;
  /** The entries in this node, without those of its children. */
  ownEntries(): [string, V][];
  children(): TrieNode<V>[];
}

/** An immutable map. It iterates in the order of hashes: sort wherever the order matters. */
export class PersistentMap<V> {
  #root: Node<V>;
  #size: number;
  readonly #edit: Edit | undefined;

  private constructor(root: Node<V>, size: number, edit?: Edit) {
    this.#root = root;
    this.#size = size;
    this.#edit = edit;
  }

  get size(): number {
    return this.#size;
  }

  get root(): TrieNode<V> {
    return this.#root;
  }

  static empty<V>(): PersistentMap<V> {
    return new PersistentMap<V>(new Node<V>(NOTHING), 0);
  }

  static from<V>(entries: Iterable<readonly [string, V]>): PersistentMap<V> {
    let map = PersistentMap.empty<V>();
    const edit = new Edit();
    for (const [key, value] of entries) map = map.with(key, value, edit);
    return map;
  }

  get(key: string): V | undefined {
    const found = this.#root.find(key, hashOf(key));
    return found === ABSENT ? undefined : found;
  }

  has(key: string): boolean {
    return this.#root.find(key, hashOf(key)) !== ABSENT;
  }

  /** A few keys, among them all that differ from `key` only in "." and "_". */
  similarKeys(key: string): string[] {
    return this.#root.keysAt(hashOf(key), 0);
  }

  /** The map with an entry. It changes the map itself if that was created under `edit`. */
  with(key: string, value: V, edit?: Edit): PersistentMap<V> {
    const hash = hashOf(key);
    const known = this.#root.find(key, hash);
    if (known !== ABSENT && known === value) return this;
    const root = this.#root.with({ key, hash, value, edit }, 0);
    const size = known === ABSENT ? this.#size + 1 : this.#size;
    if (edit === undefined || edit !== this.#edit) return new PersistentMap(root, size, edit);
    this.#root = root;
    this.#size = size;
    return this;
  }

  without(key: string): PersistentMap<V> {
    const hash = hashOf(key);
    if (this.#root.find(key, hash) === ABSENT) return this;
    return new PersistentMap(this.#root.without(key, hash, 0), this.size - 1);
  }

  [Symbol.iterator](): Generator<[string, V]> {
    return this.#root.visit((key, value) => [key, value]);
  }

  values(): Generator<V> {
    return this.#root.visit((_, value) => value);
  }

  /**
   * Keys that are missing in one map or have different values. Shared parts cost nothing. `isSame`
   * compares two values. Default: by identity.
   */
  changedKeys(other: PersistentMap<V>, isSame: IsSame<V> = isIdentical): Set<string> {
    const changed = new Set<string>();
    compare(this.#root, other.#root, { changed, isSame });
    return changed;
  }

  /** As `changedKeys`, but lazily, so that the caller can pause. Yields each key once. */
  changes(other: PersistentMap<V>): Generator<string> {
    return compareLazily(this.#root, other.#root, LAZY_LEVELS);
  }
}

interface Shape {
  data: number;
  nodes: number;
  slots: unknown[];
}

class Node<V> implements Shape, TrieNode<V> {
  /** One bit for each entry, and for each node below. */
  data: number;
  nodes: number;
  /** Keys and values in turn, then the nodes below. At the bottom, entries alone. */
  slots: unknown[];
  summary: unknown;
  readonly #edit: Edit | undefined;

  constructor({ data, nodes, slots }: Shape, edit?: Edit) {
    this.data = data;
    this.nodes = nodes;
    this.slots = slots;
    this.#edit = edit;
  }

  find(key: string, hash: number): V | typeof ABSENT {
    let node: Node<V> = this;
    for (let shift = 0; shift < BOTTOM; shift += BITS) {
      const bit = bitOf(hash, shift);
      if ((node.data & bit) !== 0) {
        const at = node.#dataAt(bit);
        return node.slots[at] === key ? node.slots[at + 1] as V : ABSENT;
      }
      if ((node.nodes & bit) === 0) return ABSENT;
      node = node.#below(bit);
    }
    const at = node.#bottomAt(key);
    return at < 0 ? ABSENT : node.slots[at + 1] as V;
  }

  /** The keys at the end of a hash's path. */
  keysAt(hash: number, shift: number): string[] {
    if (shift >= BOTTOM) return this.slots.filter((_, i) => i % 2 === 0) as string[];
    const bit = bitOf(hash, shift);
    if ((this.data & bit) !== 0) return [this.slots[this.#dataAt(bit)] as string];
    return this.child(bit)?.keysAt(hash, shift + BITS) ?? [];
  }

  with(entry: Entry<V>, shift: number): Node<V> {
    const { key, hash, value, edit } = entry;
    if (shift >= BOTTOM) {
      const at = this.#bottomAt(key);
      if (at >= 0) return this.#put(at + 1, value, edit);
      const { data, nodes, slots } = this;
      return this.#become({ data, nodes, slots: [...slots, key, value] }, edit);
    }
    const bit = bitOf(hash, shift);
    if ((this.nodes & bit) !== 0) {
      return this.#put(this.#nodeAt(bit), this.#below(bit).with(entry, shift + BITS), edit);
    }
    const at = this.#dataAt(bit);
    if ((this.data & bit) === 0) {
      const slots = this.slots.toSpliced(at, 0, key, value);
      return this.#become({ data: this.data | bit, nodes: this.nodes, slots }, edit);
    }
    const other = this.slots[at] as string;
    if (other === key) return this.#put(at + 1, value, edit);
    // Two entries in one place: both go one node down.
    const known = { key: other, hash: hashOf(other), value: this.slots[at + 1] as V, edit };
    const below = new Node<V>(NOTHING, edit).with(known, shift + BITS).with(entry, shift + BITS);
    const slots = this.slots.toSpliced(at, 2);
    const data = this.data & ~bit;
    const nodes = this.nodes | bit;
    slots.splice(nodeIndex(data, nodes, bit), 0, below);
    return this.#become({ data, nodes, slots }, edit);
  }

  /** With another value, or another node below. */
  #put(at: number, what: unknown, edit: Edit | undefined): Node<V> {
    if (edit === undefined || edit !== this.#edit) {
      const { data, nodes, slots } = this;
      return new Node({ data, nodes, slots: slots.with(at, what) }, edit);
    }
    this.slots[at] = what;
    this.summary = undefined;
    return this;
  }

  #become(shape: Shape, edit: Edit | undefined): Node<V> {
    if (edit === undefined || edit !== this.#edit) return new Node(shape, edit);
    this.data = shape.data;
    this.nodes = shape.nodes;
    this.slots = shape.slots;
    this.summary = undefined;
    return this;
  }

  /** The node without a key, which it must contain. */
  without(key: string, hash: number, shift: number): Node<V> {
    if (shift >= BOTTOM) return this.#spliced(this.#bottomAt(key), 2, []);
    const bit = bitOf(hash, shift);
    if ((this.data & bit) !== 0) {
      return this.#spliced(this.#dataAt(bit), 2, []).#holding(this.data & ~bit);
    }
    const below = this.#below(bit).without(key, hash, shift + BITS);
    const at = this.#nodeAt(bit);
    if (below.nodes !== 0 || below.slots.length > 2) return this.#spliced(at, 1, [below]);
    // A single entry needs no node of its own.
    const slots = this.slots.toSpliced(at, 1);
    const data = this.data | bit;
    const place = 2 * bitCount(this.data & (bit - 1));
    slots.splice(place, 0, ...below.slots);
    return new Node({ data, nodes: this.nodes & ~bit, slots });
  }

  entries(): Generator<[string, V]> {
    return this.visit((key, value) => [key, value]);
  }

  /** Depth first. It does not recurse, since each value would pass through every generator. */
  *visit<T>(convert: (key: string, value: V) => T): Generator<T> {
    const pending: Node<V>[] = [this];
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      const { slots } = node;
      const end = node.#entriesEnd;
      for (let i = 0; i < end; i += 2) yield convert(slots[i] as string, slots[i + 1] as V);
      for (let i = slots.length - 1; i >= end; i--) pending.push(slots[i] as Node<V>);
    }
  }

  ownEntries(): [string, V][] {
    const entries: [string, V][] = [];
    for (let i = 0, end = this.#entriesEnd; i < end; i += 2) {
      entries.push([this.slots[i] as string, this.slots[i + 1] as V]);
    }
    return entries;
  }

  children(): Node<V>[] {
    return this.slots.slice(this.#entriesEnd) as Node<V>[];
  }

  /** The index in `slots` of the key at a bit; -1 if there is no entry. */
  keyIndex(bit: number): number {
    return (this.data & bit) === 0 ? -1 : this.#dataAt(bit);
  }

  /** The node below at a bit; undefined if there is none. */
  child(bit: number): Node<V> | undefined {
    return (this.nodes & bit) === 0 ? undefined : this.#below(bit);
  }

  /** The entries at a bit: one, all of the node below, or none. */
  *at(bit: number): Generator<[string, V]> {
    if ((this.nodes & bit) !== 0) yield* this.#below(bit).entries();
    if ((this.data & bit) === 0) return;
    const at = this.#dataAt(bit);
    yield [this.slots[at] as string, this.slots[at + 1] as V];
  }

  get isBottom(): boolean {
    return this.data === 0 && this.nodes === 0 && this.slots.length > 0;
  }

  get #entriesEnd(): number {
    return this.isBottom ? this.slots.length : 2 * bitCount(this.data);
  }

  #dataAt(bit: number): number {
    return 2 * bitCount(this.data & (bit - 1));
  }

  #nodeAt(bit: number): number {
    return nodeIndex(this.data, this.nodes, bit);
  }

  #below(bit: number): Node<V> {
    return this.slots[this.#nodeAt(bit)] as Node<V>;
  }

  #bottomAt(key: string): number {
    for (let i = 0; i < this.slots.length; i += 2) if (this.slots[i] === key) return i;
    return -1;
  }

  #spliced(at: number, removed: number, added: readonly unknown[]): Node<V> {
    const { data, nodes, slots } = this;
    return new Node({ data, nodes, slots: slots.toSpliced(at, removed, ...added) });
  }

  /** A node with the same slots and another bitmap of entries. */
  #holding(data: number): Node<V> {
    return new Node({ data, nodes: this.nodes, slots: this.slots });
  }
}

type IsSame<V> = (one: V, other: V) => boolean;

const isIdentical = (one: unknown, other: unknown): boolean => one === other;

interface Comparison<V> {
  readonly changed: Set<string>;
  readonly isSame: IsSame<V>;
}

function compare<V>(mine: Node<V>, theirs: Node<V>, comparison: Comparison<V>): void {
  if (mine === theirs) return;
  if (mine.isBottom || theirs.isBottom) {
    return compareEntries(mine.entries(), theirs.entries(), comparison);
  }
  const { changed, isSame } = comparison;
  for (let used = mine.data | mine.nodes | theirs.data | theirs.nodes; used !== 0;) {
    const bit = used & -used;
    used ^= bit;
    const below = mine.child(bit);
    const other = theirs.child(bit);
    if (below !== undefined && other !== undefined) compare(below, other, comparison);
    else if (below !== other) compareEntries(mine.at(bit), theirs.at(bit), comparison);
    else {
      const at = mine.keyIndex(bit);
      const otherAt = theirs.keyIndex(bit);
      const key = at < 0 ? undefined : mine.slots[at] as string;
      const otherKey = otherAt < 0 ? undefined : theirs.slots[otherAt] as string;
      const isUnchanged = key === otherKey &&
        isSame(theirs.slots[otherAt + 1] as V, mine.slots[at + 1] as V);
      if (!isUnchanged && key !== undefined) changed.add(key);
      if (!isUnchanged && otherKey !== undefined) changed.add(otherKey);
    }
  }
}

function compareEntries<V>(
  mine: Iterable<[string, V]>,
  theirs: Iterable<[string, V]>,
  { changed, isSame }: Comparison<V>,
): void {
  const rest = new Map(theirs);
  for (const [key, value] of mine) {
    if (!rest.has(key) || !isSame(rest.get(key) as V, value)) changed.add(key);
    rest.delete(key);
  }
  for (const key of rest.keys()) changed.add(key);
}

const DOT = 0x2e;
const UNDERSCORE = 0x5f;

/**
 * FNV-1a over UTF-16 code units, with a final mix. "." counts as "_", so that colliding topic names
 * are found without a second index on every thread.
 */
function hashOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) {
    const unit = key.charCodeAt(i);
    hash = Math.imul(hash ^ (unit === DOT ? UNDERSCORE : unit), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return hash ^ (hash >>> 13);
}

function bitOf(hash: number, shift: number): number {
  return 1 << ((hash >>> shift) & MASK);
}

function nodeIndex(data: number, nodes: number, bit: number): number {
  return 2 * bitCount(data) + bitCount(nodes & (bit - 1));
}

/** The number of set bits in a 32-bit integer. */
export function bitCount(bits: number): number {
  let n = bits - ((bits >>> 1) & 0x55555555);
  n = (n & 0x33333333) + ((n >>> 2) & 0x33333333);
  return Math.imul((n + (n >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

/** Below these levels, `changes` compares a subtree at once: 1/1024 of a map. */
const LAZY_LEVELS = 2;

function* compareLazily<V>(mine: Node<V>, theirs: Node<V>, levels: number): Generator<string> {
  if (mine === theirs) return;
  const comparison: Comparison<V> = { changed: new Set(), isSame: isIdentical };
  if (levels === 0) {
    compare(mine, theirs, comparison);
    return yield* comparison.changed;
  }
  const used = mine.data | mine.nodes | theirs.data | theirs.nodes;
  for (let bit = 1; bit !== 0; bit <<= 1) {
    if ((used & bit) === 0) continue;
    const [below, other] = [mine.child(bit), theirs.child(bit)];
    if (below !== undefined && other !== undefined) {
      if (below !== other) yield* compareLazily(below, other, levels - 1);
      continue;
    }
    compareEntries(mine.at(bit), theirs.at(bit), comparison);
    yield* comparison.changed;
    comparison.changed.clear();
  }
}
