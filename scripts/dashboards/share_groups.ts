// The row of the Kafka dashboard for share groups.

import { byBroker, graph, of, type Panel, rate, stat } from "./panels.ts";

const GROUPS = "kafka_server_sharegroupmetrics";
const PARTITIONS = "kafka_server_sharepartitionmetrics";
const COUNT = "kafka_server_group_coordinator_metrics_share_group_count";

export const SHARE_GROUPS: readonly (readonly Panel[])[] = [
  [
    stat("Active Share Groups", `sum(${of(COUNT, `state="Stable"`)})`),
    stat("Share Sessions", `sum(${of("kafka_server_sharesessioncache_sharesessionscount")})`),
    stat("Records in Flight", `sum(${of(`${PARTITIONS}_inflightmessagecount`)})`),
    stat("Pending Dead Letters", `sum(${of("odradek_share_dead_letters_pending")})`, {
      about: "If they stay, the dead-letter topic does not accept writes; see the broker's log",
    }),
  ],
  [
    graph(
      "Jobs",
      [
        {
          expr: `max by (queue, state) (${of("odradek_queue_jobs")})`,
          legend: "{{queue}} {{state}}",
        },
      ],
      { unit: "short" },
    ),
    graph(
      "Oldest Waiting Job",
      [
        {
          expr: `max by (queue) (${of("odradek_queue_oldest_waiting_seconds")})`,
          legend: "{{queue}}",
        },
      ],
      { unit: "s" },
    ),
  ],
  [
    graph(
      "Acknowledgements",
      [
        {
          expr: `sum by (ackType) (${rate(`${GROUPS}_recordacknowledgements_total`)})`,
          legend: "{{ackType}}",
        },
      ],
      { unit: "ops" },
    ),
    graph("Lock Timeouts", [byBroker(rate(`${PARTITIONS}_acquisitionlocktimeout_total`))], {
      unit: "ops",
      about: "Records that a consumer neither acknowledged nor renewed in time",
    }),
  ],
  [
    rates("Dead Letters", {
      written: `${GROUPS}_deadletterqueuerecordcount_total`,
      incomplete: "odradek_share_dead_letters_incomplete_total",
      "failed attempts": `${GROUPS}_deadletterqueuefailedproducerequests_total`,
    }),
    rates("Share State", {
      writes: "kafka_server_share_coordinator_metrics_write_total",
      "failed calls": "odradek_share_state_failures_total",
    }),
  ],
];

/** A line for each counter, summed over the brokers. The keys are the legends. */
function rates(title: string, counters: Readonly<Record<string, string>>): Panel {
  const queries = Object.entries(counters).map(([legend, metric]) => {
    return { expr: `sum(${rate(metric)})`, legend };
  });
  return graph(title, queries, { unit: "ops" });
}
