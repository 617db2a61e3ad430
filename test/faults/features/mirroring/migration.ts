// Mirrors three brokers under load while leaders are killed on both sides, verifies the copy, and
// moves the applications to it.

import type { NewTopic } from "@odradek/client";
import { eventually, until } from "../../../harness/wait.ts";
import type { Run } from "../../run.ts";
import { type Plan, scenario } from "../../scenario.ts";
import { connectTo, type ProcessSite } from "../../site.ts";
import { Batches } from "../../workloads/batches/batches.ts";
import { readRows } from "../../workloads/batches/table.ts";
import { WordCounts } from "../../workloads/streams.ts";
import { ClientLibraries } from "../clients.ts";
import { command } from "../commands.ts";
import { failOver } from "../failover.ts";
import { compareSites } from "./comparison.ts";
import { type MigrationSites, startMigrationSites } from "./migration_sites.ts";
import { compareStreams, LINES } from "./moved_streams.ts";
import { EVENTS, TABLE, traffic } from "./traffic.ts";

interface Applications {
  readonly events: Batches;
  readonly orders: Batches;
  readonly clients: ClientLibraries;
  readonly streams: WordCounts;
}

const ORDERS: NewTopic = { name: "orders", partitions: 3 };
/** Per producer and round. */
const ORDER_COUNT = 100;
const PROGRESS_RECORDS = 300;

export const MIRROR_MIGRATION = scenario({
  name: "mirror-migration",
  purpose: "Mirrors three brokers under load and kills, then moves clients and Kafka Streams",
  needs: ["Kafka", "Python", "Go"],
  flags: {
    of: {
      default: "ours",
      choices: ["ours", "kafka", "zookeeper"],
      help: "the source; zookeeper is Kafka 2.8.2",
    },
    kills: { default: 4, short: 1, help: "killed leaders, of the source and the mirror in turn" },
    clients: { default: "java,confluent-kafka,franz-go", short: "java", help: "other libraries" },
  },
  plan(options): Plan<MigrationSites> {
    const events = traffic();
    const sizes = { records: ORDER_COUNT, valueBytes: 40 };
    const orders = new Batches({ name: ORDERS.name, topics: [ORDERS], ...sizes });
    const clients = new ClientLibraries(ORDERS, options.clients);
    const streams = new WordCounts("classic");
    return {
      deploy: (run) => clients.install(run).then(() => startMigrationSites(run, options.of)),
      workloads: [events, orders, streams],
      async faults(run) {
        await mirrorWithKills(run, events, options.kills);
        await run.stopWorkloads();
        const protocol = options.of === "zookeeper" ? "classic" : "consumer";
        await moveApplications(run, { events, orders, clients, streams }, protocol);
      },
      checks: [(run) => compareStreams(run, streams.application)],
    };
  },
});

async function untilSucceeds(run: Run<MigrationSites>, line: string): Promise<void> {
  const { mirror, link } = run.deployment;
  await eventually(() => command(run, mirror, [`mirror ${line} --link ${link}`]));
}

async function mirrorWithKills(run: Run<MigrationSites>, events: Batches, kills: number) {
  const { source, mirror } = run.deployment;
  await using cluster = connectTo(source.operator);
  // The first copy must have gaps.
  await until("the source compacts", async () => {
    return events.records > PROGRESS_RECORDS + (await readRows(cluster, TABLE.name)).length;
  });
  await untilSucceeds(run, "create --execute");
  await untilSucceeds(run, "status");
  const meanwhile = async (): Promise<void> => {
    const target = events.records + PROGRESS_RECORDS;
    await until("the producers make progress", () => events.records >= target);
  };
  for (let i = 0; i < kills; i++) {
    const site = i % 2 === 0 ? source : mirror;
    await failOver(run, { site, topic: EVENTS.name, partition: 0, meanwhile });
  }
}

async function moveApplications(
  run: Run<MigrationSites>,
  { events, orders, clients, streams }: Applications,
  sourceProtocol: "classic" | "consumer",
): Promise<void> {
  const { deployment: source, verdicts } = run;
  let foreign = 0;
  const produce = async (site: ProcessSite): Promise<void> => {
    await orders.write(site);
    foreign += await clients.produce(site, ORDER_COUNT);
  };
  const checkCount = (ends: readonly number[]): void => {
    const stored = ends.reduce((sum, end) => sum + end, 0);
    const isComplete = stored === orders.records + foreign;
    verdicts.add("every acknowledged order is stored", isComplete, `${stored}`);
  };
  await produce(source);
  const from = await clients.consume({ site: source, protocol: sourceProtocol });
  checkCount(from);
  // Every application leaves a backlog.
  await Promise.all([produce(source), streams.application.words.writeLines(LINES)]);
  // The plan succeeds once all transaction markers are written and copied.
  await untilSucceeds(run, "promote");
  await compareSites(run, events.records);
  await untilSucceeds(run, "promote --execute");
  run.site = source.mirror;
  await produce(source.mirror);
  checkCount(await clients.consume({ site: source.mirror, from, protocol: "consumer" }));
}
