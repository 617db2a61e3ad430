// Which topics a command is about.

import type { TopicView } from "@odradek/client";
import { Failure } from "../failure.ts";
import { topicPattern } from "../flags/topic_pattern.ts";
import type { TopicsContext } from "./flags.ts";

/** By name. Failure if one is asked for and there is none, unless that may be. */
export async function selectTopics(
  { admin, flags }: Pick<TopicsContext, "admin" | "flags">,
): Promise<TopicView[]> {
  const { names, topic, topicId, excludeInternal = false, ifExists = false } = flags;
  const matches =
    topic === undefined ? (name: string) => names?.includes(name) ?? true : topicPattern(topic);
  const all = await admin.listTopics();
  if (names !== undefined && !ifExists) checkExistence(names, all);
  const found = all.filter((one) =>
    topicId === undefined ? matches(one.name) : one.topicId === topicId
  ).filter(({ isInternal }) => !(excludeInternal && isInternal));
  if (found.length > 0 || ifExists) return found;
  if (topicId !== undefined) {
    throw new Failure(`TopicId '${topicId}' does not exist as expected`);
  }
  if (topic !== undefined) throw new Failure(`Topic '${topic}' does not exist as expected`);
  return found;
}

/** Throws Failure before anything changes, so that a misspelt name does not cause half a change. */
function checkExistence(names: readonly string[], topics: readonly TopicView[]): void {
  const existing = new Set(topics.map(({ name }) => name));
  const missing = names.filter((name) => !existing.has(name));
  if (missing.length === 0) return;
  const remedy = missing.some((name) => /[^\w.-]/.test(name))
    ? "names are literal and separated by spaces; --topic takes a regular expression"
    : "odradek topics list shows the topics that you may describe";
  const list = missing.map((name) => `'${name}'`).join(", ");
  const subject = missing.length === 1 ? `Topic ${list} does` : `Topics ${list} do`;
  throw new Failure(`${subject} not exist: ${remedy}`);
}
