// Compares two versions of the image, for the partitions and coordinators of a broker.

import { compareStrings, runSteps, sortSteps, type Steps, WorkMeter } from "@odradek/base/steps";
import type { ClusterImage, TopicImage } from "./image.ts";

export interface TopicDelta {
  readonly before: TopicImage | undefined;
  readonly after: TopicImage | undefined;
}

export interface Delta {
  /** Topics that were created, changed or removed, sorted by id. */
  readonly topics: readonly TopicDelta[];
  /** Resources whose configuration has changed, by `configKey`. */
  readonly configs: ReadonlySet<string>;
  readonly brokersChanged: boolean;
}

/** The work of finding one changed key, in the units of `WorkMeter`. */
const KEY_UNITS = 8;

/** The changes between two versions. The cost depends on their number, not on the image's size. */
export function deltaOf(before: ClusterImage, after: ClusterImage): Delta {
  return runSteps(deltaSteps(before, after));
}

/** As `deltaOf`, with only the topics that `concerns` selects. */
export function* deltaSteps(
  before: ClusterImage,
  after: ClusterImage,
  concerns: (topic: TopicDelta) => boolean = () => true,
): Steps<Delta> {
  const meter = new WorkMeter();
  const topics: TopicDelta[] = [];
  for (const id of after.topics.changes(before.topics)) {
    const topic = { before: before.topics.get(id), after: after.topics.get(id) };
    if (concerns(topic)) topics.push(topic);
    if (meter.isDue(KEY_UNITS + (topic.after?.partitions.length ?? 0))) yield;
  }
  const configs = new Set<string>();
  for (const key of after.configs.changes(before.configs)) {
    configs.add(key);
    if (meter.isDue(KEY_UNITS)) yield;
  }
  return {
    topics: yield* sortSteps(topics, (a, b) => compareStrings(idOf(a), idOf(b))),
    configs,
    brokersChanged: before.brokers !== after.brokers,
  };
}

function idOf({ before, after }: TopicDelta): string {
  return (after ?? before)?.id ?? "";
}
