// Finds the places where the two engines would run the same syntax tree differently:
//
// - JavaScript clears the groups of a loop in each iteration. Java keeps earlier values.
// - JavaScript discards an empty iteration. Java accepts it and leaves the loop.
// - A backreference to an unset group matches in JavaScript, and fails in Java.
// - JavaScript matches a lookbehind from right to left.
// - When Java backtracks, it does not restore the groups inside of a lookaround, an atomic group or
//   a loop whose body has a fixed length.

import { childrenOf, contains, type Node, type Repetition, UnsupportedPattern } from "./syntax.ts";

/**
 * Throws UnsupportedPattern if the engines could match different text. Returns the groups that
 * could capture different text, which matters only if something refers to them.
 */
export function divergentGroups(root: Node): ReadonlySet<number> {
  const divergent = new Set<number>();
  const visit = (node: Node, ancestors: readonly Node[]): void => {
    if (node.type === "repetition") checkRepetition(node);
    if (node.type === "lookbehind") checkLookbehind(node.body);
    if (node.type === "capture" && !isPortable(node, ancestors)) divergent.add(node.group);
    const path = [...ancestors, node];
    for (const child of childrenOf(node)) visit(child, path);
  };
  visit(root, []);
  if (contains(root, ({ type }) => type === "backreference")) {
    checkBackreferences(root, new Set(), divergent);
  }
  return divergent;
}

/** Whether the node can succeed without consuming input. */
export function canBeEmpty(node: Node): boolean {
  switch (node.type) {
    case "character":
    case "lineBreak":
      return false;
    case "choice":
      return node.parts.some(canBeEmpty);
    case "repetition":
      return node.min === 0 || canBeEmpty(node.body);
    case "sequence":
    case "capture":
    case "atomic":
      return childrenOf(node).every(canBeEmpty);
    default:
      return true;
  }
}

/** `?`, which both engines run as a choice. */
export function isOptional({ min, max }: Repetition): boolean {
  return min === 0 && max === 1;
}

/** An empty iteration is harmless if it is the last thing that the body attempts. */
function checkRepetition(node: Repetition): void {
  if (isOptional(node) || !canBeEmpty(node.body)) return;
  if (node.min <= 1 && !prefersEmpty(node.body)) return;
  const remedy = "make the group match at least one character";
  throw new UnsupportedPattern("this repetition of a group that can be empty", remedy);
}

/** Whether the node may attempt an empty match before a longer one. */
function prefersEmpty(node: Node): boolean {
  if (!canBeEmpty(node) || isSingleAttempt(node)) return false;
  if (node.type === "choice" && node.parts.slice(0, -1).some(canBeEmpty)) return true;
  if (node.type === "repetition" && node.isLazy) return true;
  return childrenOf(node).some(prefersEmpty);
}

function isSingleAttempt({ type }: Node): boolean {
  return type === "atomic" || type === "lookahead" || type === "lookbehind";
}

function checkLookbehind(body: Node): void {
  const isUnsupported = (node: Node): boolean => {
    if (node.type !== "repetition") return node.type === "atomic" || node.type === "backreference";
    return !isOptional(node) && (node.max === Infinity || node.body.type !== "character");
  };
  if (!contains(body, isUnsupported)) return;
  const construct = "a lookbehind with *, +, a repeated or atomic group, or a backreference";
  throw new UnsupportedPattern(construct, "use characters with counts such as {1,9}");
}

/** `ancestors` starts at the root. */
function isPortable(capture: Node, ancestors: readonly Node[]): boolean {
  let isConditional = false;
  let isInLoop = false;
  for (const [i, node] of ancestors.entries()) {
    if (node.type === "lookbehind" || (node.type === "lookahead" && node.isNegative)) return false;
    if (isSingleAttempt(node) && isConditional) return false;
    isConditional ||= node.type === "choice" || node.type === "repetition";
    if (node.type !== "repetition" || isOptional(node)) continue;
    const isRestored = isVariable(node.body) || (node.body === capture && !isInLoop);
    if (canBeEmpty(node.body) || !isRestored || ancestors.slice(i + 1).some(maySkip)) return false;
    isInLoop = true;
  }
  return true;
}

/** Whether the node can succeed without a match of one of its children. */
function maySkip(node: Node): boolean {
  return node.type === "choice" || (node.type === "repetition" && node.min === 0);
}

function isVariable(node: Node): boolean {
  if (isSingleAttempt(node)) return false;
  if (node.type === "choice" || (node.type === "repetition" && node.min < node.max)) return true;
  return childrenOf(node).some(isVariable);
}

/** `set`: the groups that have certainly matched. Those of `node` are added to it. */
function checkBackreferences(node: Node, set: Set<number>, divergent: ReadonlySet<number>): void {
  if (node.type === "backreference" && (!set.has(node.group) || divergent.has(node.group))) {
    const remedy = "refer to an earlier group that always matches";
    throw new UnsupportedPattern(`this backreference to group ${node.group}`, remedy);
  }
  for (const child of childrenOf(node)) {
    checkBackreferences(child, maySkip(node) ? new Set(set) : set, divergent);
  }
  if (node.type === "capture") set.add(node.group);
}
