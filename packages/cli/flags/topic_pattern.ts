// Selects topics by names or by a regular expression for the whole name. As in Kafka's tools, a
// comma means "or", and blanks and surrounding quotes are dropped.

import { JavaPattern } from "@odradek/base/patterns/java/java_pattern";
import { withLiteralNames } from "@odradek/base/patterns/literal_names";
import { PatternError } from "@odradek/base/patterns/pattern_error";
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
