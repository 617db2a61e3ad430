// Connects the metrics to a broker and its threads.

import { type Clock, type Files, systemClock } from "@odradek/base";
import type { Broker } from "@odradek/broker";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import type { Prepared } from "../prepare.ts";
import type { Threads } from "../threads.ts";
import { directoryViews } from "./directory_views.ts";
import { FigureReader } from "./figures.ts";
import { GroupLags } from "./groups/group_lags.ts";
import { logRanges, recordTimes } from "./groups/log_lookups.ts";
import { RecentResult } from "./groups/recent_result.ts";
import type { ToldParts } from "./node_metrics.ts";
import { recentQueues } from "./queues/recent_queues.ts";
import { CatchingUp } from "./replicas/catching_up.ts";

export interface Telling {
  readonly node: NodeConfig;
  readonly broker: Broker;
  readonly threads: Threads;
  readonly prepared: Prepared;
  readonly files: Files;
  readonly logger: Logger;
}

export function toldParts(telling: Telling): ToldParts {
  const { node, broker, threads, prepared, logger } = telling;
  const clock: Clock = systemClock;
  const figures = new FigureReader(threads.reactors, clock);
  const { reactors } = threads;
  const context = { ...telling, reactors, figures };
  const lags = new GroupLags({
    reactors,
    logRanges: (partitions) => logRanges(context, partitions),
    recordTimes: (positions) => recordTimes(context, positions),
    clock,
  });
  const groupLags = node.config.value("odradek.group.lag.metrics")
    ? new RecentResult(() => lags.measure(), { subject: "consumer lag", clock, logger })
    : undefined;
  const groupCounts = new RecentResult(
    async () => (await Promise.all(reactors.map((reactor) => reactor.groupCounts()))).flat(),
    { subject: "the number of groups", clock, logger },
  );
  const catchingUp = new CatchingUp({
    nodeId: node.nodeId,
    image: () => broker.image,
    figures,
    clock,
    logger,
  });
  const directories = directoryViews(prepared.opened.logs, clock);
  const traffic: ToldParts["traffic"] = async (windowMs) => {
    const { measureWindow } = await import("./traffic/window.ts");
    const sources = { nodeId: node.nodeId, image: () => broker.image, figures, reactors, clock };
    return await measureWindow(sources, windowMs);
  };
  const queues = recentQueues(context, clock);
  return { broker, figures, directories, groupCounts, groupLags, queues, catchingUp, traffic };
}
