// Short-lived topics, groups, producers and connections: a node must free all it keeps for them.

import { type Cluster, text, topic, unwrap } from "@odradek/client";
import { once } from "node:events";
import { connect } from "node:net";
import tls from "node:tls";
import { readFileSync } from "node:fs";
import { pemFile } from "../../harness/security.ts";
import type { RunState } from "../run_state.ts";
import type { Load, Workload } from "./workload.ts";

export interface ChurnOptions {
  /** Default: 10 s. */
  readonly topicIntervalMs?: number;
  /** Default: 200. */
  readonly connectionIntervalMs?: number;
}

const RECORDS = 20;
const secureContext = tls.createSecureContext({ ca: readFileSync(pemFile("ca")) });
const STEP_MS_MAX = 60_000;
/** Several faults in a row may each fail one cycle. */
const WITHOUT_CYCLE_MS_MAX = 180_000;
export const CHURN_PREFIX = "churn-";
/** ApiVersions v0 with its size prefix. */
const REQUEST = Uint8Array.of(0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 255, 255);

export function churn(options: ChurnOptions = {}): Workload {
  return { name: "churn", topics: [], start: (load) => ({ finished: churnAll(load, options) }) };
}

async function churnAll(load: Load, options: ChurnOptions): Promise<void> {
  const { topicIntervalMs = 10_000, connectionIntervalMs = 200 } = options;
  const { run } = load;
  let [number, completedMs] = [0, 0];
  await Promise.all([
    load.repeat("connection", connectionIntervalMs, () => connectOnce(load)),
    load.repeat("topic churn", topicIntervalMs, async () => {
      if (run.elapsedMs - completedMs > WITHOUT_CYCLE_MS_MAX) {
        run.fail(`no new topic could be used and deleted for ${WITHOUT_CYCLE_MS_MAX} ms`);
        completedMs = run.elapsedMs;
      }
      await using cluster = load.connect();
      await useTopic(run, cluster, `${CHURN_PREFIX}${++number}`);
      await deleteAll(cluster);
      completedMs = run.elapsedMs;
      run.totals.topics++;
    }),
  ]);
}

/** Creates a topic, writes to it, and reads it in a group of the same name. */
async function useTopic(run: RunState, cluster: Cluster, name: string): Promise<void> {
  const created = { name, partitions: 1 + run.random.below(10), replicationFactor: 3 };
  unwrap((await cluster.admin.createTopics([created])).get(created));
  const churned = topic(name, { value: text });
  const unread = new Set(Array.from({ length: RECORDS }, (_, i) => `${i}`));
  await using producer = cluster.producer({ replicationTimeoutMs: 5000 });
  await producer.sendAll(
    churned,
    [...unread].map((value) => ({ key: value, value })),
  );
  await using consumer = cluster.consumer(name, { sessionTimeoutMs: 10_000 });
  const signal = AbortSignal.timeout(STEP_MS_MAX);
  for await (const batch of consumer.batches(churned, { signal })) {
    for (const { value } of batch) unread.delete(`${value}`);
    if (unread.size === 0) return await consumer.commit();
  }
  run.fail(`${unread.size} acknowledged records of ${name} were not read in ${STEP_MS_MAX} ms`);
}

/** Includes what earlier cycles left behind during faults. */
async function deleteAll({ admin }: Cluster): Promise<void> {
  const isChurned = (name: string): boolean => name.startsWith(CHURN_PREFIX);
  const groups = (await admin.listGroups()).map(({ groupId }) => groupId);
  await admin.deleteGroups(groups.filter(isChurned));
  const topics = (await admin.listTopics()).map(({ name }) => name);
  for (const outcome of (await admin.deleteTopics(topics.filter(isChurned))).values()) {
    unwrap(outcome);
  }
}

/** Ends after a response, in the middle of a request, or with a reset. */
async function connectOnce({ site, run: { random, totals } }: Load): Promise<void> {
  const { addresses, options } = site.application;
  const all = addresses.split(",");
  const [host, port] = (all[random.below(all.length)] as string).split(":");
  const signal = AbortSignal.timeout(2000);
  const tcp = connect({ host, port: Number(port) });
  const socket = options?.tls ? tls.connect({ socket: tcp, host, secureContext }) : tcp;
  socket.on("error", () => socket.destroy());
  try {
    socket.write(REQUEST);
    await once(socket, "data", { signal });
    const ending = random.below(3);
    if (ending === 1) socket.write(REQUEST.subarray(0, 7));
    if (ending === 2) tcp.resetAndDestroy();
    totals.connections++;
  } finally {
    socket.destroy();
  }
}
