// The jobs of a share group by state, on the group's page.

import type { VNode } from "preact";
import { nameLink, stats } from "../components/basics.ts";
import { loaded, notice } from "../components/states.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { div, p } from "../lib/dom.ts";
import { count, duration, plural } from "../lib/format.ts";
import { topicUrl } from "../lib/router.ts";

type QueueStatus = OutputOf<"groups.queue">;

/** A running scheduler commits within seconds. */
const OVERDUE_SECONDS = 60;

export function QueueJobs({ groupId }: { readonly groupId: string }) {
  return loaded(useQuery("groups.queue", { groupId }), (queue) => [
    jobCounts(queue),
    queue.problems.map((problem) =>
      queue.isReadable ? p("muted", problem) : notice("error", problem),
    ),
  ]);
}

function jobCounts(queue: QueueStatus): VNode {
  const { waiting, oldestSeconds, overdueSeconds, deadLetterTopics } = queue;
  const isOverdue = (overdueSeconds ?? 0) >= OVERDUE_SECONDS;
  const links = deadLetterTopics.map((topic) => nameLink(topic, topicUrl(topic)));
  const withoutTopics = queue.dead === null ? "Cannot be read" : "No dead-letter topic";
  const withoutJobs = waiting === null ? "Cannot be read" : "Jobs that are ready to run";
  return stats([
    {
      label: "Waiting",
      value: count(waiting),
      note: waiting ? `Oldest: ${duration(oldestSeconds)}` : withoutJobs,
    },
    { label: "Running", value: count(queue.running), note: plural(queue.workers, "worker") },
    {
      label: "Delayed",
      value: count(queue.delayed),
      note: isOverdue ? `Scheduler behind by ${duration(overdueSeconds)}` : "Including retries",
    },
    {
      label: "Dead",
      value: count(queue.dead),
      note: links.length > 0 ? div("stack", links) : withoutTopics,
    },
  ]);
}
