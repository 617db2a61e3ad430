// Restores a point into a cluster, with interruptions, and reads back what was restored.

import { Fault, sleep, type TopicPartition } from "@odradek/base";
import { Cluster, OFFSET_TIMES, unwrap } from "@odradek/client";
import { executeRestore } from "@odradek/operations/restore/execute";
import type { RestoreResult } from "@odradek/operations/restore/records";
import type { RestoreRequest } from "@odradek/operations/restore/source";
import { type FetchedLog, fetchLog } from "../../../harness/wire/partition_log.ts";
import type { RestoredLog } from "../../checkers/storage/restored_logs.ts";
import { NodeSet } from "../../node/node_set.ts";
import { between, oneOf } from "../../workload/chances.ts";
import { retry, succeeds, type TieringContext } from "../tiering/context.ts";

export interface NewCluster extends AsyncDisposable {
  readonly cluster: Cluster;
}

/** Returns the first result of an operation that is repeated after failures. */
export async function resultOf<T>(context: TieringContext, attempt: () => Promise<T>): Promise<T> {
  let result: T | undefined;
  await retry(context, async () => void (result = await attempt()));
  return result as T;
}

/** One or three empty nodes without a store. One of them crashes while it receives records. */
export async function startNewCluster({ world }: TieringContext): Promise<NewCluster> {
  const { clock, network } = world;
  const random = world.chance();
  const properties = {
    "cluster.id": "AAAAAAAAQACAAAAAAAAAAg",
    "offsets.topic.num.partitions": 2,
    "share.coordinator.state.topic.num.partitions": 1,
    "odradek.reactors": oneOf(random, [1, 3]),
  };
  const brokers = oneOf(random, [1, 3]);
  const nodes = new NodeSet(world, { brokers, hostPrefix: "new", propertiesOf: () => properties });
  for (const machine of nodes.machines) machine.powerOn();
  while (!nodes.areServing) await sleep(clock, 500);
  const victim = oneOf(random, nodes.machines);
  // A single node that loses power also loses the group offsets that it has acknowledged.
  victim.crashAfter(between(random, 20, 600), brokers === 1 ? "kill" : "power loss");
  const ports = { clock, random, transport: network.transport("new-client") };
  const cluster = new Cluster({ ...ports, bootstrap: nodes.addresses, requestTimeoutMs: 5000 });
  const dispose = async (): Promise<void> => {
    await cluster.close();
    for (const machine of nodes.machines) {
      world.expect(!machine.running?.bugs(), "no_bugs", () => `${machine.name} has met bugs`);
      machine.unsupervise();
      machine.crash("kill");
    }
  };
  return { cluster, [Symbol.asyncDispose]: dispose };
}

/** Returns the partitions under their original names. */
export async function restore(
  context: TieringContext,
  cluster: Cluster,
  request: RestoreRequest,
): Promise<RestoredLog[]> {
  const { topics, cutTransactions } = await runToEnd(context, cluster, request);
  const logs: RestoredLog[] = [];
  for (const { name: topic, partitions } of request.source.point.topics) {
    if (topic !== (request.topic ?? topic)) continue;
    const name = request.as ?? topic;
    for (const [partition, { endOffset, cutRange }] of partitions.entries()) {
      const log = await readLog(context, cluster, { topic: name, partition });
      const cut = cutTransactions.filter(
        (one) => one.topic === name && one.partition === partition,
      );
      const cutOffsets = topics.includes(name) ? cut.map((one) => one.firstOffset) : undefined;
      const settledOffset = cutRange?.startOffset ?? endOffset;
      logs.push({ topic, partition, endOffset, settledOffset, log, cutOffsets });
    }
  }
  return logs;
}

/** The first attempt is interrupted. The result has the topics that the last one has opened. */
async function runToEnd(context: TieringContext, cluster: Cluster, request: RestoreRequest) {
  const { world, coverage } = context;
  const expiring = { ...request, allowExpiry: true };
  const attempt = (signal: AbortSignal): Promise<RestoreResult> =>
    executeRestore({ cluster, signal, report: () => undefined }, expiring).catch((error) => {
      // An earlier attempt has opened the topic, but has not received the response.
      if (!request.topic || !/already exists/.test(`${error}`)) throw error;
      return { topics: [], bytes: 0, cutTransactions: [], skippedRanges: [] };
    });
  const interruption = new AbortController();
  const interrupt = () => interruption.abort(new Fault("network", "The restore is interrupted"));
  world.clock.schedule(world.chance().below(1500), interrupt);
  const first = attempt(interruption.signal);
  if (await succeeds(context, first)) return await first;
  coverage.count("restores resumed");
  return await resultOf(context, () => attempt(new AbortController().signal));
}

/** Reads to the last stable offset, so an open transaction makes its records count as missing. */
export function readLog(
  context: TieringContext,
  cluster: Cluster,
  partition: TopicPartition,
): Promise<FetchedLog> {
  const isolationLevel = "read_committed";
  const find = async (timestamp: number): Promise<number> => {
    const query = { ...partition, timestamp };
    return unwrap((await cluster.admin.listOffsets([query], { isolationLevel })).get(query)).offset;
  };
  return resultOf(context, async () => {
    cluster.invalidate();
    const [from, to] = [await find(OFFSET_TIMES.earliest), await find(OFFSET_TIMES.latest)];
    return await fetchLog(cluster, { ...partition, from, to, isolationLevel });
  });
}
