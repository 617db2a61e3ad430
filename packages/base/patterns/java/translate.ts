// Writes the syntax tree of a Java pattern as the source of a JavaScript RegExp with the flag `v`.

import { LINE_BREAK } from "./anchors.ts";
import { canBeEmpty, isOptional } from "./divergence.ts";
import type { Node, Repetition } from "./syntax.ts";

/** Groups are found by name, because atomic groups shift the numbers. */
export function groupName(group: number): string {
  return `g${group}`;
}

export function translate(root: Node): string {
  let atomicGroups = 0;
  const write = (node: Node): string => {
    switch (node.type) {
      case "character":
      case "anchor":
        return node.source;
      case "lineBreak":
        return LINE_BREAK;
      case "sequence":
        return node.parts.map(write).join("");
      case "choice":
        return `(?:${node.parts.map(write).join("|")})`;
      case "capture":
        return `(?<${groupName(node.group)}>${write(node.body)})`;
      case "backreference":
        return `\\k<${groupName(node.group)}>`;
      case "lookahead":
        return `(?${node.isNegative ? "!" : "="}${write(node.body)})`;
      case "lookbehind":
        return `(?<${node.isNegative ? "!" : "="}${write(node.body)})`;
      case "atomic": {
        // A lookahead is never backtracked into; the backreference consumes what it matched.
        const name = `a${atomicGroups++}`;
        return `(?=(?<${name}>${write(node.body)}))\\k<${name}>`;
      }
      case "repetition":
        return repeated(write(node.body), node);
    }
  };
  return write(root);
}

function repeated(body: string, node: Repetition): string {
  const { min, max, isLazy } = node;
  // JavaScript's ? would discard an empty match of the body.
  if (isOptional(node) && canBeEmpty(node.body)) return isLazy ? `(?:|${body})` : `(?:${body}|)`;
  return `(?:${body}){${min},${max === Infinity ? "" : max}}${isLazy ? "?" : ""}`;
}
