// The job counts for a scrape. A broker without share groups does not load their reader.

import type { Clock } from "@odradek/base";
import type { GroupCount } from "@odradek/broker";
import { RareLines } from "@odradek/network";
import type { MeasuredQueues } from "../families/share/queues.ts";
import type { LookupContext } from "../groups/log_lookups.ts";
import { RecentResult } from "../groups/recent_result.ts";

export function recentQueues(
  context: LookupContext,
  clock: Clock,
): (groups: readonly GroupCount[] | undefined) => Promise<MeasuredQueues> {
  const { logger } = context;
  const lines = new RareLines(clock, logger);
  let groupIds: readonly string[] = [];
  const recent = new RecentResult(
    async () => (await import("./measure.ts")).measureQueues(context, groupIds, lines),
    { subject: "queues", clock, logger },
  );
  return async (groups) => {
    // While groups cannot be listed, the known queues keep their series, and so their alerts.
    groupIds = groups?.flatMap(({ ids = [] }) => ids) ?? groupIds;
    if (groupIds.length === 0) return new Map();
    const measured = new Map((await recent.read())?.map((status) => [status.queue, status]));
    return new Map(groupIds.map((id) => [id, measured.get(id)]));
  };
}
