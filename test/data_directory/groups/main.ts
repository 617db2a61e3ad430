// Odradek and Apache Kafka take turns on one data directory and port, while the members of consumer
// groups and of a streams group keep running. Each broker must describe the groups as the other
// left them, serve their members without a rebalance, and then rebalance them.

import { deepStrictEqual } from "node:assert";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { type Cluster, connect } from "@odradek/client";
import { startJavaMembers } from "../../clients/groups/java_members.ts";
import { Journal } from "../../clients/groups/journal.ts";
import { expectEqual } from "../../clients/groups/observed_group.ts";
import { startSingleNode } from "../../clients/groups/single_node.ts";
import { StreamsApplication } from "../../exactly_once/streams_group.ts";
import type { TestCluster } from "../../harness/cluster.ts";
import { wholeNumber } from "../../harness/command_line.ts";
import { loggedErrors } from "../../harness/health.ts";
import { TEST_REACTORS } from "../../harness/processes.ts";
import { KAFKA, ODRADEK, softwareOf } from "../../harness/software.ts";
import { compact, type Tombstones, waitUntilIdle } from "./offsets_log.ts";
import { consumerGroups, type RunningGroup, streamsGroup } from "./running_groups.ts";

interface Run {
  readonly node: TestCluster;
  readonly cluster: Cluster;
  readonly groups: ReadonlyMap<string, RunningGroup>;
}

/**
 * The compaction before each handover. Two runs, one begun by each broker, cover all six cases.
 * "kept" is last, because a tombstone's first compaction fixes how long it stays.
 */
const HANDOVERS: readonly (Tombstones | undefined)[] = [undefined, "removed", "kept"];
const SETTINGS = ["group.streams.num.standby.replicas=1", "log.cleaner.backoff.ms=500"];

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      first: { type: "string" },
      handovers: { type: "string", default: "3" },
      reactors: { type: "string", default: TEST_REACTORS },
    },
  });
  const { first, reactors } = values;
  const handovers = wholeNumber("--handovers", values.handovers, 1);
  try {
    for (const broker of (first === undefined ? ["kafka", "ours"] : [first]).map(softwareOf)) {
      await using node = await startSingleNode(broker, { reactors, settings: SETTINGS });
      await takeTurns(node, handovers);
    }
  } catch (error) {
    console.log(`FAIL ${reason(error)}`);
    return 1;
  }
  return 0;
}

async function takeTurns(node: TestCluster, handovers: number): Promise<void> {
  const { addresses: address, folder } = node;
  await using stack = new AsyncDisposableStack();
  const cluster = stack.use(connect(address, { onWarning: () => undefined }));
  const journal = stack.use(new Journal(join(folder, "journal")));
  const { start: startMember } = stack.use(await startJavaMembers(folder, journal));
  const context = { cluster, bootstrap: address, journal, startMember, hasCallbacks: true };
  const groups = consumerGroups(context);
  const streams = {
    cluster,
    addresses: address,
    folder,
    protocol: "streams",
  } as const;
  groups.set("word-counts", streamsGroup(await StreamsApplication.create(streams)));
  for (const group of groups.values()) stack.use(group);
  const run = { node, cluster, groups };
  await rebalance(run);
  console.log(`${node.softwareOf(1).name} has created the groups ${[...groups.keys()].join(", ")}`);
  for (const tombstones of HANDOVERS.slice(0, handovers)) {
    const from = node.softwareOf(1).name;
    const log =
      tombstones === undefined
        ? "not compacted"
        : await compact(cluster, tombstones, () => work(run));
    await handOver(run);
    await rebalance(run);
    console.log(`ok   ${node.softwareOf(1).name} continues the groups of ${from} (${log})`);
  }
  expectEqual(`errors in the log of ${node.softwareOf(1).name}`, loggedErrors(node), []);
}

async function handOver(run: Run): Promise<void> {
  const { node, cluster } = run;
  await waitUntilIdle(cluster);
  const [groups, offsets] = [await descriptions(run), await committedOffsets(run)];
  // Odradek cannot have caused an error of Kafka before the first handover.
  const isKafkaAlone = node.softwareOf(1) === KAFKA && node.logOf(1) === node.outputOf(1);
  if (!isKafkaAlone) {
    expectEqual(`errors in the log of ${node.softwareOf(1).name}`, loggedErrors(node), []);
  }
  await node.stop(1);
  await node.start(1, node.softwareOf(1) === KAFKA ? ODRADEK : KAFKA);
  expectSame(
    `The groups that ${node.softwareOf(1).name} has loaded`,
    await descriptions(run),
    groups,
  );
  expectSame(
    `The offsets that ${node.softwareOf(1).name} has loaded`,
    await committedOffsets(run),
    offsets,
  );
  await work(run);
  await waitUntilIdle(cluster);
  expectSame(
    `The groups that ${node.softwareOf(1).name} has served`,
    await descriptions(run),
    groups,
  );
}

async function rebalance(run: Run): Promise<void> {
  await Promise.all([...run.groups.values()].map((group) => group.rebalance()));
  await work(run);
}

async function work({ groups }: Run): Promise<void> {
  await Promise.all([...groups.values()].map((group) => group.work()));
}

async function descriptions({ cluster, groups }: Run): Promise<unknown> {
  const described = await Promise.all([...groups.values()].map((group) => group.describe()));
  return [described, await cluster.admin.listGroups()];
}

async function committedOffsets({ cluster, groups }: Run): Promise<unknown> {
  const ids = [...groups.keys()];
  return await Promise.all(ids.map(async (id) => [id, await cluster.admin.listGroupOffsets(id)]));
}

/** The brokers list members, topics and partitions in different orders. */
function expectSame(what: string, actual: unknown, expected: unknown): void {
  try {
    deepStrictEqual(sorted(actual), sorted(expected));
  } catch (error) {
    throw new Error(`${what} have changed. ${reason(error)}`, { cause: error });
  }
}

function sorted(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value), (_, part: unknown) =>
    Array.isArray(part)
      ? part.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)))
      : part,
  );
}

process.exit(await main());
