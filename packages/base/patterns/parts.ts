// The parts of a regular expression, as they are parsed. It is only ever asked whether it matches:
// so groups, and whether a repetition is greedy, leave no trace.

export type PatternPart =
  /** One character, for which the expression is tried alone. */
  | { readonly type: "character"; readonly test: RegExp }
  /** Between two characters; undefined: the text begins or ends there. */
  | { readonly type: "place"; readonly test: PlaceTest }
  | { readonly type: "sequence" | "choice"; readonly parts: readonly PatternPart[] }
  | {
      readonly type: "repetition";
      readonly part: PatternPart;
      readonly min: number;
      /** Infinity: without limit. */
      readonly max: number;
    };

export type PlaceTest = (before: string | undefined, after: string | undefined) => boolean;

const isWord = (one: string | undefined): boolean => one !== undefined && /^\w$/.test(one);

/** A label that is the same for all characters that no `PlaceTest` distinguishes. */
export function kindOf(character: string | undefined): string {
  if (character === undefined) return "$";
  if (character === "\n") return "n";
  return isWord(character) ? "w" : " ";
}

export const PLACES = {
  start: (before) => before === undefined,
  end: (_, after) => after === undefined,
  lineStart: (before) => before === undefined || before === "\n",
  lineEnd: (_, after) => after === undefined || after === "\n",
  wordEdge: (before, after) => isWord(before) !== isWord(after),
  insideWord: (before, after) => isWord(before) === isWord(after),
} satisfies Record<string, PlaceTest>;
