// The syntax tree of a Java regular expression. The parser has already applied the flags.

import { PatternError } from "../pattern_error.ts";

/** The pattern may be valid in Java, but has no translation that behaves the same. */
export class UnsupportedPattern extends PatternError {
  /** `construct` is the subject of the message. */
  constructor(construct: string, remedy = "rewrite the pattern without it") {
    super(`${construct} is not supported; ${remedy}`);
  }
}

export type Node =
  /** One character, or a zero-width assertion. `source` is JavaScript for the flag `v`. */
  | { readonly type: "character" | "anchor"; readonly source: string }
  /** `\R`. */
  | { readonly type: "lineBreak" }
  | { readonly type: "sequence" | "choice"; readonly parts: readonly Node[] }
  | { readonly type: "capture"; readonly group: number; readonly body: Node }
  | { readonly type: "atomic"; readonly body: Node }
  | { readonly type: "lookahead" | "lookbehind"; readonly isNegative: boolean; readonly body: Node }
  | { readonly type: "backreference"; readonly group: number }
  | Repetition;

export interface Repetition {
  readonly type: "repetition";
  readonly body: Node;
  readonly min: number;
  /** Infinity: no limit. */
  readonly max: number;
  readonly isLazy: boolean;
}

export interface ParsedPattern {
  readonly root: Node;
  readonly groupCount: number;
  /** The numbers of named groups. */
  readonly names: ReadonlyMap<string, number>;
}

export function childrenOf(node: Node): readonly Node[] {
  if ("parts" in node) return node.parts;
  return "body" in node ? [node.body] : [];
}

/** Whether `node` or one of its descendants satisfies `test`. */
export function contains(node: Node, test: (node: Node) => boolean): boolean {
  return test(node) || childrenOf(node).some((child) => contains(child, test));
}
