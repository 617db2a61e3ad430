// Parses `--topic t` and `--topic t:0,2`.

import type { TopicScope } from "@odradek/operations/groups/topics";
import { Failure } from "../failure.ts";

export function parseTopicScope(text: string): TopicScope {
  const at = text.lastIndexOf(":");
  if (at < 0) return { topic: text, partitions: undefined };
  const partitions = text.slice(at + 1).split(",").map((one) => {
    if (/^\d+$/.test(one)) return Number(one);
    throw new Failure(`Partitions in "${text}" must be comma-separated numbers, such as t:0,1,2`);
  });
  return { topic: text.slice(0, at), partitions };
}
