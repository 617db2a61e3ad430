// The job counts for a scrape. A broker without share groups does not load their reader.

import type { Clock } from "@odradek/base";
import { RareLines } from "@odradek/network";
import type { MeasuredQueues } from "../families/share/queues.ts";
import type { LagTable } from "../groups/group_lags.ts";
import type { LookupContext } from "../groups/log_lookups.ts";
import { RecentResult } from "../groups/recent_result.ts";

export function recentQueues(
  context: LookupContext,
  clock: Clock,
): (lags: readonly LagTable[]) => Promise<MeasuredQueues> {
  const { logger } = context;
  const lines = new RareLines(clock, logger);
  let groupIds: readonly string[] = [];
  const recent = new RecentResult(
    async () => (await import("./measure.ts")).measureQueues(context, groupIds, lines),
    { subject: "queues", clock, logger },
  );
  return async (lags) => {
    const own = lags.flatMap(({ groups }) => groups.filter(({ type }) => type === "share"));
    if (own.length === 0) return new Map();
    groupIds = own.map(({ id }) => id);
    const measured = new Map((await recent.read())?.map((status) => [status.queue, status]));
    return new Map(own.map(({ id }) => [id, measured.get(id)]));
  };
}
