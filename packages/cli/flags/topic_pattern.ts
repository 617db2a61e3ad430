// Topics by pattern, as Kafka's tools read it: a regular expression for the whole name, in which a
// comma stands for "or", and blanks and quotes around it for nothing.

import { JavaPattern } from "@odradek/base/patterns/java/java_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import { Failure } from "../failure.ts";

/** Throws Failure if `text` is no regular expression in Java's syntax. */
export function topicPattern(text: string): (topic: string) => boolean {
  const source = text.trim().replaceAll(",", "|").replaceAll(" ", "")
    .replace(/^["']+/, "").replace(/["']+$/, "");
  try {
    const pattern = new JavaPattern(source);
    return (topic) => pattern.matches(topic);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    throw new Failure(`${text} is an invalid regex: ${error.message}`);
  }
}
