// Selects topics by names or by a regular expression for the whole name. As in Kafka's tools, a
// comma means "or", and blanks and surrounding quotes are dropped.

import { JavaPattern } from "@odradek/base/patterns/java/java_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import { problemOfTopicName } from "@odradek/metadata/topic_names";
import { Failure } from "../failure.ts";

/** Throws Failure if `text` is not a regular expression in Java's syntax. */
export function topicPattern(text: string): (topic: string) => boolean {
  const source = text.trim().replaceAll(",", "|").replaceAll(" ", "")
    .replace(/^["']+/, "").replace(/["']+$/, "");
  try {
    const pattern = new JavaPattern(withLiteralNames(source));
    return (topic) => pattern.matches(topic);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    throw new Failure(`${text} is an invalid regex: ${error.message}`);
  }
}

/**
 * A valid topic name selects only itself, even if no such topic exists: otherwise, repeating the
 * deletion of `orders.v1` would delete `orders-v1`.
 */
export function withLiteralNames(source: string): string {
  // A "|" may be inside a group, a class or a quotation.
  if (/[([]|\\[Q|]/.test(source)) return source;
  const literal = (part: string) =>
    problemOfTopicName(part) === undefined ? part.replaceAll(".", "\\.") : part;
  return source.split("|").map(literal).join("|");
}
