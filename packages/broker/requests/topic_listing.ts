// Lists all topics of an image in the order of their names, for the requests that visit them all.

import { compareStrings, forEachInSteps, sortSteps, type Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";

/** The result for the latest set of topics. It is freed with the last image that has this set. */
const sorted = new WeakMap<ClusterImage["topicIds"], readonly string[]>();

export function* sortedTopicNames({ topicIds }: ClusterImage): Steps<readonly string[]> {
  const known = sorted.get(topicIds);
  if (known !== undefined) return known;
  const unsorted: string[] = [];
  yield* forEachInSteps(topicIds, ([name]) => void unsorted.push(name));
  // A request that was ahead in the queue may have sorted them meanwhile.
  const names = sorted.get(topicIds) ?? (yield* sortSteps(unsorted, compareStrings));
  sorted.set(topicIds, names);
  return names;
}
