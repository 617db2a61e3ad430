// Rejects wording that a Kafka user would not search for, and comments without a subject.

import type { Source } from "../sources.ts";
import { lineAt } from "./markdown.ts";

const ACTOR = "the actor, such as the client, the caller or the follower";
/** Matches between the words of a phrase, which can wrap onto the next line of a comment. */
const GAP = String.raw`(?:[ \t]+|[ \t]*\n[ \t]*(?:(?://|\*|#|>)[ \t]*)?)`;

/** Each pattern, and what to write instead. */
const REJECTED: readonly (readonly [RegExp, string])[] = [
  [phrase("processor times?"), '"CPU time"'],
  [phrase("whoever|nobody|somebody"), ACTOR],
  [phrase("under way"), '"in flight" or "in progress"'],
  [phrase("for good(?! (?:reasons?|measure|performance))"), '"permanently"'],
  [phrase("mend(?:s|ed|ing)?"), '"fix" or "repair"'],
];

/** Does not match a quoted name, such as the Unix user `nobody` or the principal "User:nobody". */
function phrase(words: string): RegExp {
  const notQuotedName = "(?!(?<=[\"'`:])\\w+[\"'`])";
  return new RegExp(`\\b${notQuotedName}(?:${words.replaceAll(" ", GAP)})\\b`, "gi");
}

/** An identifier in capitals is not prose, and may be imported from an old file. */
const CONSTANT = /^[A-Z]+$/;

/** A comment opener followed by "Of". The opener must start a line or follow a space or bracket. */
const OF_COMMENT = /(?<=^|[\s({[])(?:\/\/|\/\*+(?:\s*\n\s*\*)?)[ \t]*Of\b/gm;

export function checkWords({ path, text }: Source): string[] {
  return REJECTED.flatMap(([pattern, advice]) =>
    [...text.matchAll(pattern)]
      .filter(({ 0: found }) => !CONSTANT.test(found))
      .map(({ 0: found, index }) => {
        const words = found.match(/\w+/g)?.join(" ");
        return `${path}:${lineAt(text, index)}: instead of "${words}", write ${advice}`;
      }),
  );
}

export function checkComments({ path, text }: Source): string[] {
  return [...text.matchAll(OF_COMMENT)]
    .filter(({ 0: opener, index }) => !(opener.startsWith("//") && isContinuation(text, index)))
    .map(
      ({ index }) =>
        `${path}:${lineAt(text, index)}: the comment begins with "Of": name what it describes`,
    );
}

/** Whether the line comment at `index` continues one on the previous line. */
function isContinuation(text: string, index: number): boolean {
  const [previous = "", current] = text.slice(0, index).split("\n").slice(-2);
  return current?.trim() === "" && previous.trimStart().startsWith("//");
}
