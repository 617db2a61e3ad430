// Names among the alternatives of a regular expression, in Java's or RE2's syntax.

/** A quotation, an escape, the start of a class with a literal "]", or one character. */
const TOKEN = /\\Q.*?(?:\\E|$)|\\.|\[\^?\]?|./gs;
const OPERATOR = /[\\^$*+?()[\]{}]/;

/** Splits a pattern at each "|" that is outside groups, classes and quotations. */
export function alternativesOf(pattern: string): string[] {
  const alternatives: string[] = [];
  let [start, groups, classes] = [0, 0, 0];
  for (const { 0: token, index } of pattern.matchAll(TOKEN)) {
    if (token.startsWith("[")) classes++;
    else if (classes > 0) classes -= token === "]" ? 1 : 0;
    else if (token === "(") groups++;
    else if (token === ")") groups--;
    else if (token === "|" && groups === 0) {
      alternatives.push(pattern.slice(start, index));
      start = index + 1;
    }
  }
  return [...alternatives, pattern.slice(start)];
}

/**
 * An alternative whose only operators are dots is a name, and matches only itself. That holds even
 * if nothing has this name: otherwise, repeating the deletion of `orders.v1` would delete
 * `orders-v1`.
 */
export function withLiteralNames(pattern: string): string {
  const literal = (part: string): string =>
    OPERATOR.test(part) ? part : part.replaceAll(".", "\\.");
  return alternativesOf(pattern).map(literal).join("|");
}
