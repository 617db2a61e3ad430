// One or more rows for every route that previews a plan. confirmation_test.ts runs them in order.

import { type Cluster, DEAD_LETTER_HEADERS, unwrap } from "@odradek/client";
import type { InputOf, OutputOf, RouteName } from "@odradek/console/web/lib/api";
import { readIntents } from "@odradek/operations/intent";
import { readMaintenance } from "@odradek/operations/snapshot/read";
import * as assert from "uvu/assert";
import type { NodeProcess } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";
import type { DemoCluster } from "../demo_cluster.ts";
import { type ConsoleClient, sendEach } from "../secured.ts";

export interface PlanBench {
  readonly demo: DemoCluster;
  readonly cluster: Cluster;
  /** The console of node 2. The rows are confirmed at that of node 1. */
  readonly other: ConsoleClient;
  readonly api: ConsoleClient;
  readonly fourth: NodeProcess;
}

export interface PlanRow<Input> {
  readonly name: string;
  readonly input: Input;
  arrange?(bench: PlanBench): Promise<unknown>;
  /** Changes the cluster between the preview and its confirmation. */
  change(bench: PlanBench): Promise<unknown>;
  /** Null: the change does not affect the plan, which then runs. */
  readonly rejection: RegExp | null;
  /** Makes a second preview executable. */
  repair?(bench: PlanBench): Promise<unknown>;
  /** A warning of the first preview. */
  readonly warning?: RegExp;
  observe(bench: PlanBench): Promise<unknown>;
  /** What `observe` returns after the plan has run once. */
  readonly result: unknown;
}

type PlannedRoute = {
  [Name in RouteName]: OutputOf<Name> extends { readonly planId: string | null } ? Name : never;
}[RouteName];

async function createTopic({ cluster }: PlanBench, name: string, records = 0): Promise<void> {
  const request = { name, replicas: [[1]] };
  unwrap((await cluster.admin.createTopics([request])).get(request));
  await using producer = cluster.producer();
  await sendEach(
    producer,
    Array.from({ length: records }, (_, i) => ({ topic: name, value: `${i}` })),
  );
  await until("the topic is listed", async () => (await replicasOf(cluster, name)) !== undefined);
}

async function recreateTopic(bench: PlanBench, name: string, records = 0): Promise<void> {
  unwrap((await bench.cluster.admin.deleteTopics([name])).get(name));
  await createTopic(bench, name, records);
}

async function replicasOf({ admin }: Cluster, topic: string): Promise<string | undefined> {
  const view = (await admin.listTopics()).find(({ name }) => name === topic);
  return view?.partitions.map(({ replicas }) => replicas.join()).join(" ");
}

async function commit({ cluster }: PlanBench, groupId: string, offset: number): Promise<void> {
  const offsets = [{ topic: "read", partition: 0, offset }];
  (await cluster.admin.alterGroupOffsets(groupId, offsets)).forEach(unwrap);
}

async function offsetsOf({ cluster }: PlanBench, groupId: string): Promise<number[]> {
  return (await cluster.admin.listGroupOffsets(groupId)).map(({ offset }) => offset);
}

async function valuesOf({ api }: PlanBench, topic: string): Promise<unknown[]> {
  const { records } = await api.call("records.browse", { topic, order: "oldest" });
  return records.map(({ value, state }) => `${value?.text} ${state}`);
}

let commitTransaction: () => Promise<unknown>;

async function beginTransaction({ demo }: PlanBench, value: string): Promise<void> {
  const producer = demo.connect().producer({ transactionalId: "pay" });
  const [written, ending] = [Promise.withResolvers<unknown>(), Promise.withResolvers<void>()];
  const done = producer.transaction(async (transaction) => {
    written.resolve(await transaction.send({ topic: "paid", value }));
    await ending.promise;
  });
  commitTransaction = () => {
    ending.resolve();
    return done;
  };
  await Promise.race([written.promise, done]);
}

/** Starts a task at the other console, and waits until the cluster has recorded it. */
async function startElsewhere(
  { other, cluster }: PlanBench,
  { planId }: { planId: string | null },
) {
  const { id } = await other.call("tasks.start", { id: planId ?? "" });
  await until("it is the only run", async () => {
    const intents = await readIntents(cluster);
    return intents.length === 1 && intents[0]?.runId === id;
  });
}

async function operationsOf({ api, other }: PlanBench) {
  const { operations } = await api.call("brokers.operations", {});
  const running = async () =>
    (await other.call("tasks.list", {})).tasks.some(({ state }) => state === "running");
  // A run notices its cancellation at its next poll.
  if (operations.length === 0)
    await until("the other console's task ends", async () => !(await running()));
  return operations.map(({ name }) => name);
}

async function decommissionElsewhere(bench: PlanBench): Promise<void> {
  await startElsewhere(bench, await bench.other.call("brokers.planDecommission", { id: 4 }));
  await until("it waits for the node", async () => {
    const { tasks } = await bench.other.call("tasks.list", {});
    return tasks.some(
      ({ state, message }) => state === "running" && message.startsWith("Stop node"),
    );
  });
}

async function resizeElsewhere(bench: PlanBench): Promise<void> {
  const input = { resize: { topic: "heavy", replicationFactor: 2 }, throttle: 1 };
  await startElsewhere(bench, await bench.other.call("brokers.planBalance", input));
  const { admin } = bench.cluster;
  await until("a move has begun", async () => (await admin.listReassignments("all")).length > 0);
}

const avro = (...names: string[]): string => {
  const fields = names.map((name) => ({ name, type: "int", default: 0 }));
  return JSON.stringify({ type: "record", name: "Row", fields });
};
const skip = { topic: "read", partition: 0, to: "skip" } as const;

export const ROWS: { readonly [Name in PlannedRoute]: readonly PlanRow<InputOf<Name>>[] } = {
  "groups.planReset": [
    {
      name: "another client commits",
      input: { groupId: "skips", ...skip },
      arrange: (bench) => createTopic(bench, "read", 9).then(() => commit(bench, "skips", 1)),
      change: (bench) => commit(bench, "skips", 7),
      rejection: /the offset of read-0 was 1, and is now 7/,
      observe: (bench) => offsetsOf(bench, "skips"),
      result: [8],
    },
    {
      name: "the group is deleted",
      input: { groupId: "deleted", ...skip },
      arrange: (bench) => commit(bench, "deleted", 1),
      change: ({ cluster }) => cluster.admin.deleteGroups(["deleted"]),
      rejection: /group deleted was present, and is now absent/,
      repair: (bench) => commit(bench, "deleted", 3),
      observe: (bench) => offsetsOf(bench, "deleted"),
      result: [4],
    },
    {
      name: "the topic is created again",
      input: { groupId: "skips", topic: "fresh", to: "latest" },
      arrange: (bench) => createTopic(bench, "fresh", 2),
      change: (bench) => recreateTopic(bench, "fresh", 5),
      rejection: /the id of topic fresh was/,
      observe: async (bench) => (await offsetsOf(bench, "skips")).sort(),
      result: [5, 8],
    },
  ],
  "groups.planDeletion": [
    {
      name: "a consumer commits",
      input: { groupId: "deleted" },
      change: (bench) => commit(bench, "deleted", 6),
      rejection: /the offset of read-0 was 4, and is now 6/,
      observe: (bench) => offsetsOf(bench, "deleted"),
      result: [],
    },
  ],
  "records.planDeletion": [
    {
      name: "the topic is created again",
      input: { topic: "fresh", before: "offset", value: 1 },
      change: (bench) => recreateTopic(bench, "fresh", 2),
      rejection: /created again|the id of topic fresh was/,
      observe: (bench) => valuesOf(bench, "fresh"),
      result: ["1 committed"],
    },
  ],
  "topics.planDeletion": [
    {
      name: "the topic is created again",
      input: { topic: "read" },
      warning: /not yet consumed by 1 group \(skips\)/,
      change: (bench) => recreateTopic(bench, "read", 1),
      rejection: /the id of topic read was/,
      observe: async ({ api }) => (await api.post("topics.planDeletion", { topic: "read" })).status,
      result: 404,
    },
  ],
  "transactions.planAbort": [
    {
      name: "the producer commits",
      input: { transactionalId: "pay" },
      arrange: (bench) => createTopic(bench, "paid").then(() => beginTransaction(bench, "first")),
      async change(bench) {
        await commitTransaction();
        await until(
          "it is committed",
          async () => (await valuesOf(bench, "paid"))[0] === "first committed",
        );
      },
      rejection: /the transaction of pay was open, and is now committed/,
      repair: (bench) => beginTransaction(bench, "second"),
      async observe(bench) {
        const { state } = unwrap(
          (await bench.cluster.admin.describeTransactions(["pay"])).get("pay"),
        );
        // Fencing leaves the state Empty.
        return [state === "Empty", ...(await valuesOf(bench, "paid"))];
      },
      result: [true, "first committed", "second aborted"],
    },
    {
      name: "the next transaction begins",
      input: { transactionalId: "pay" },
      arrange: (bench) => beginTransaction(bench, "third"),
      change: (bench) => commitTransaction().then(() => beginTransaction(bench, "fourth")),
      rejection: /the start of the open transaction of pay was/,
      observe: async (bench) => (await valuesOf(bench, "paid")).slice(2),
      result: ["third committed", "fourth aborted"],
    },
  ],
  "deadLetters.plan": [
    {
      name: "the source topic is created again",
      input: { topic: "jobs.dead" },
      async arrange(bench) {
        for (const name of ["jobs", "jobs.dead"]) await createTopic(bench, name);
        const { topic, partition } = DEAD_LETTER_HEADERS;
        const headers = [
          { key: topic, value: "jobs" },
          { key: partition, value: "0" },
        ];
        await using producer = bench.cluster.producer();
        await producer.send({ topic: "jobs.dead", value: "job", headers });
      },
      change: (bench) => recreateTopic(bench, "jobs"),
      rejection: /the id of topic jobs was/,
      observe: async (bench) => (await valuesOf(bench, "jobs")).length,
      result: 1,
    },
  ],
  "schemas.planVersion": [
    {
      name: "another version is registered",
      input: { subject: "rows", schemaType: "AVRO", schema: avro("a", "b"), references: [] },
      arrange: ({ demo }) => demo.registry.register("rows", { schema: avro("a") }),
      change: ({ demo }) => demo.registry.register("rows", { schema: avro("a", "c") }),
      rejection: /the latest version of rows was 1, and is now 2/,
      observe: async ({ demo }) => (await demo.registry.version("rows")).version,
      result: 3,
    },
  ],
  "schemas.planCompatibility": [
    {
      name: "another level is set",
      input: { subject: "rows", level: "FULL" },
      change: ({ demo }) => demo.registry.setCompatibility("FORWARD", "rows"),
      rejection: /the compatibility of rows was BACKWARD, and is now FORWARD/,
      observe: ({ demo }) => demo.registry.compatibility("rows"),
      result: "FULL",
    },
  ],
  "acls.planPreset": [
    {
      name: "the same access is granted elsewhere",
      input: { principal: "User:guest", transactionalIds: ["guest"], writeTopics: ["paid"] },
      async change({ other }) {
        await other.execute(
          await other.call("acls.planPreset", { principal: "User:guest", writeTopics: ["paid"] }),
        );
      },
      rejection: null,
      async observe({ cluster }) {
        const granted = async () =>
          new Set((await cluster.admin.describeAcls({})).map((one) => one.resourceName));
        await until("every broker has the ACLs", async () => (await granted()).size === 2);
        return [...(await granted())].sort();
      },
      result: ["guest", "paid"],
    },
  ],
  "brokers.planMaintenance": [
    {
      name: "another broker enters maintenance",
      input: { id: 4, isOn: true },
      async change({ other }) {
        await other.execute(
          await other.call("brokers.planMaintenance", { id: 3, isOn: true, force: true }),
        );
      },
      rejection: /Maintenance mode is already on for node 3/,
      async repair({ other }) {
        await other.execute(await other.call("brokers.planMaintenance", { id: 3, isOn: false }));
      },
      observe: ({ cluster }) => readMaintenance(cluster),
      result: [4],
    },
  ],
  "brokers.planBalance": [
    {
      name: "a partition is reassigned",
      input: { resize: { topic: "fresh", replicationFactor: 2 }, throttle: 0 },
      async change({ cluster }) {
        await cluster.admin.alterReassignments([{ topic: "fresh", partition: 0, replicas: [3] }]);
        await until("it has moved", async () => (await replicasOf(cluster, "fresh")) === "3");
      },
      rejection: /The replicas of 1 partition \(fresh-0\) are no longer the same/,
      observe: async ({ cluster }) =>
        (await replicasOf(cluster, "fresh"))?.replace(/,\d/, " and another"),
      result: "3 and another",
    },
  ],
  "brokers.planCancelMoves": [
    {
      name: "another run takes over, and keeps starting moves",
      input: {},
      async arrange(bench) {
        const request = { name: "heavy", replicas: Array.from({ length: 6 }, () => [1]) };
        unwrap((await bench.cluster.admin.createTopics([request])).get(request));
        await using producer = bench.cluster.producer();
        const value = new Uint8Array(900_000);
        for (let i = 0; i < 6 * 14; i++)
          await producer.send({ topic: "heavy", partition: i % 6, value });
        await resizeElsewhere(bench);
      },
      change: resizeElsewhere,
      rejection: /the reassignment of heavy was run \S+, and is now run/,
      async observe(bench) {
        const operations = await operationsOf(bench);
        return [operations, (await bench.cluster.admin.listReassignments("all")).length > 0];
      },
      result: [[], false],
    },
  ],
  "brokers.planCancelDecommission": [
    {
      name: "another run takes over",
      input: { id: 4 },
      arrange: decommissionElsewhere,
      change: decommissionElsewhere,
      rejection: /the decommission of node 4 was run \S+, and is now run/,
      async observe(bench) {
        const { brokers } = await bench.api.call("brokers.list", {});
        return [await operationsOf(bench), brokers.find(({ id }) => id === 4)?.isCordoned];
      },
      result: [[], false],
    },
  ],
  "brokers.planDecommission": [
    {
      name: "another console starts it, and then dies",
      input: { id: 4 },
      change: decommissionElsewhere,
      rejection: /the decommission of node 4 was none, and is now run/,
      async repair({ demo, api, fourth }) {
        await demo.nodes.kill(2);
        await fourth.stop();
        await until("the run is shown as interrupted", async () => {
          const { status, body } = await api.post("brokers.operations", {});
          return status === 200 && JSON.parse(`${body}`).operations[0].isInterrupted;
        });
        const { steps } = await api.call("brokers.planDecommission", { id: 4 });
        assert.is(steps[0], "Take over the unfinished decommission of node 4");
      },
      async observe({ api }) {
        const { brokers } = await api.call("brokers.list", {});
        const { operations } = await api.call("brokers.operations", {});
        return [brokers.map(({ id }) => id), operations.length];
      },
      result: [[1, 2, 3], 0],
    },
  ],
};
