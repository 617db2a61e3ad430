// Judges a link for the console and the command line. A link is healthy only if the leader of every
// partition has recently confirmed it.

import { shellName } from "@odradek/base/texts/shell_word";
import type { Cluster } from "@odradek/client";
import {
  type LinkStatus,
  MIRROR_STATES,
  type MirrorPartitionStatus,
  type MirrorState,
} from "@odradek/protocol/messages/odradek/mirrors";
import { counted, durationText, placeName } from "../texts.ts";
import { readLinks } from "./requests.ts";

export interface LinkHealth {
  readonly name: string;
  readonly state: "ok" | "lagging" | "failing" | "paused" | "halted";
  readonly summary: string;
}

export interface TopicSummary {
  readonly topic: string;
  readonly partitions: number;
  /** The worst state of its partitions. */
  readonly state: MirrorState;
  /** Null if it is unknown for any partition. */
  readonly lagOffsets: number | null;
  readonly lagMs: number | null;
  /** Whether a partition has never been complete, and so may lack records of any age. */
  readonly isFirstCopy: boolean;
}

/** The alert MirrorLagging has the same limit. */
const LAG_MS_MAX = 60_000;

/** Empty for a cluster that does not implement mirroring. */
export async function readLinkHealth(cluster: Cluster): Promise<LinkHealth[]> {
  return (await readLinks(cluster))?.map(linkHealth) ?? [];
}

export function linkHealth(link: LinkStatus): LinkHealth {
  const { name, partitions, problems } = link;
  const health = (state: LinkHealth["state"], text: string): LinkHealth => {
    return { name, state, summary: `Link ${name} ${text}` };
  };
  const [halt, ...others] = partitionProblems(partitions.filter(({ state }) => state === "halted"));
  if (halt !== undefined) {
    const remedy = "Keep the records with failover --topic, or discard them with resync";
    return health(
      "halted",
      `has halted${others.length > 0 ? ", among others," : ""} ${halt}. ${remedy}`,
    );
  }
  if (link.isPaused) return health("paused", "is paused");
  const lagMs = partitions.reduce((max, one) => Math.max(max, one.lagMs), 0);
  const [failure] = partitionProblems(partitions);
  if (failure !== undefined) return health("failing", `does not copy ${failure}`);
  if (problems[0] !== undefined) return health("failing", `has a problem: ${problems[0].message}`);
  if (partitions.length === 0) {
    return link.isClosed ? health("ok", "is cut over") : health("failing", "mirrors no topic");
  }
  if (link.isClosed) return health("failing", "is partly cut over: repeat promote or failover");
  const unfinished = topicSummaries(partitions).flatMap((one) =>
    one.isFirstCopy ? one.topic : [],
  );
  if (unfinished.length > 0) {
    return health("lagging", `has not finished the first copy of ${counted("topic", unfinished)}`);
  }
  return health(lagMs > LAG_MS_MAX ? "lagging" : "ok", `lags by ${durationText(lagMs)}`);
}

/** The next step for mirrors that their source can no longer complete. */
export function failoverRemedy(link: string, topics: readonly string[]): string {
  const flags = [...new Set(topics)].map((topic) => `--topic ${topic}`).join(" ");
  const command = `odradek mirror failover ${shellName("--link", link)} ${flags}`;
  return (
    "To keep the copied records and accept writes, permanently without the records that only " +
    `the source has, run: ${command}`
  );
}

/** The alternative to a failover of halted mirrors. The command takes one topic. */
export function resyncRemedy(link: string, topics: readonly string[]): string {
  const topic = new Set(topics).size === 1 ? topics[0] : "TOPIC";
  const command = `odradek mirror resync ${shellName("--link", link)} --topic ${topic}`;
  return (
    "To copy a topic that the source still has again, losing the records and group offsets that " +
    `only this cluster has, run: ${command}`
  );
}

/** One line for each cause, such as `2 partitions (a-0, a-1): The source has deleted the topic`. */
export function partitionProblems(partitions: readonly MirrorPartitionStatus[]): string[] {
  const failing = partitions.filter(({ problem }) => problem !== null);
  return [...Map.groupBy(failing, ({ problem }) => problem)].map(
    ([problem, some]) => `${counted("partition", some.map(placeName))}: ${problem}`,
  );
}

export function topicSummaries(partitions: readonly MirrorPartitionStatus[]): TopicSummary[] {
  const summaries = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, own]) => {
    const lags = own.map((one) => Math.max(0, one.sourceEndOffset - one.highWatermark));
    const hasEnds = own.every(({ sourceEndOffset }) => sourceEndOffset >= 0);
    const times = own.map(({ lagMs }) => lagMs);
    return {
      topic,
      partitions: own.length,
      state: MIRROR_STATES.find((state) => own.some((one) => one.state === state)) ?? "unknown",
      lagOffsets: hasEnds ? lags.reduce((sum, lag) => sum + lag, 0) : null,
      lagMs: times.includes(-1) ? null : Math.max(...times),
      isFirstCopy: own.some((one) => one.isFirstCopy),
    };
  });
  return summaries.sort((a, b) => (a.topic < b.topic ? -1 : 1));
}
