// Summarizes the entries of a `PersistentMap`, and uses the summaries as an index. Each node of the
// trie caches its own, and versions share their nodes. So a query costs what has changed since an
// earlier one plus what it returns, on any version, and only on the threads that query.

import type { Steps } from "@odradek/base/steps";
import type { PersistentMap, TrieNode } from "./persistent_map.ts";

/** Computes a node's summary from its own entries and the summaries of its children. */
export type Summarize<V, S> = (entries: readonly [string, V][], children: readonly S[]) => S;

/** Nodes with fewer entries are too cheap to count as a step. */
const STEP_ENTRIES_MIN = 3;

/** A node has one cache slot, so only one `MapSummary` may be used for a map. */
export class MapSummary<V, S extends object> {
  readonly #summarize: Summarize<V, S>;

  constructor(summarize: Summarize<V, S>) {
    this.#summarize = summarize;
  }

  /** The summary of all entries. */
  of(map: PersistentMap<V>): Steps<S> {
    return this.#ofNode(map.root);
  }

  /**
   * The entries that cause a match, and their neighbours, in the map's order. If a summary matches,
   * its parent's must too. Nodes that have changed since `of` was called count as matching, since
   * summarizing them would cost as much as the caller's own visit.
   */
  *candidates(map: PersistentMap<V>, matches: (summary: S) => boolean): Steps<[string, V][]> {
    const found: [string, V][] = [];
    const pending = [map.root];
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      if (node.summary !== undefined && !matches(node.summary as S)) continue;
      const entries = node.ownEntries();
      found.push(...entries);
      pending.push(...node.children().reverse());
      if (entries.length >= STEP_ENTRIES_MIN) yield;
    }
    return found;
  }

  *#ofNode(node: TrieNode<V>): Steps<S> {
    if (node.summary !== undefined) return node.summary as S;
    const children: S[] = [];
    for (const child of node.children()) {
      children.push((child.summary as S | undefined) ?? (yield* this.#ofNode(child)));
    }
    const entries = node.ownEntries();
    const summary = this.#summarize(entries, children);
    node.summary = summary;
    if (entries.length >= STEP_ENTRIES_MIN) yield;
    return summary;
  }
}
