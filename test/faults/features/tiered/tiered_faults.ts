// Writes transactions through a small local retention into MinIO, while leaders are killed and
// MinIO is stopped. Then every client must read exactly the committed records, and deleting the
// topic must empty the bucket.

import { type NewTopic, unwrap } from "@odradek/client";
import { unusable } from "../../../harness/command_line.ts";
import { untilHealthy } from "../../../harness/health.ts";
import { type Minio, startMinio } from "../../../harness/minio.ts";
import { until } from "../../../harness/wait.ts";
import { PROMPT_TIERING } from "../../../tiered/brokers.ts";
import { untilDrained } from "../../../tiered/local_size.ts";
import { MB, megabytes } from "../../../tiered/progress.ts";
import { type Fault, inject } from "../../faults/fault.ts";
import type { Run } from "../../run.ts";
import type { RunState } from "../../run_state.ts";
import { type Plan, scenario } from "../../scenario.ts";
import { connectTo, type ProcessSite } from "../../site.ts";
import { startSite } from "../../start_site.ts";
import type { Batches } from "../../workloads/batches/batches.ts";
import { recordReads } from "../../workloads/read_back.ts";
import { failOver } from "../failover.ts";
import { READERS } from "./readers.ts";
import { TIERED_PARTITIONS, TIERED_PRODUCERS, tieredLoad, tieredTopic } from "./tiered_load.ts";

interface Deployment extends ProcessSite {
  readonly minio: Minio;
}

interface Tiering {
  readonly topic: NewTopic;
  readonly load: Batches;
  /** The steps of the load during each kill, and during the outage. */
  readonly steps: number;
  /** What a node may keep of the topic. */
  readonly localBytesMax: number;
  readonly readMsMax: number;
}

export const TIERED_FAULTS = scenario({
  name: "tiered-faults",
  purpose: "Tiers transactions to MinIO under kills and an outage, and reads them back",
  needs: ["MinIO", "Kafka", "kcat"],
  flags: {
    mb: { default: 1024, short: 24, help: "the MB to write; it needs 2.5 times that on disk" },
    "local-mb": { default: 64, short: 1, help: "the local retention of each node, in MB" },
    kills: { default: 3, short: 1, help: "the number of killed leaders" },
    "outage-s": { default: 30, short: 1, help: "the seconds for which MinIO is down" },
  },
  plan({ mb, "local-mb": localMb, kills, "outage-s": outageSeconds }): Plan<Deployment> {
    if (mb < 8 * localMb) throw unusable(`Invalid --mb ${mb}: expected at least 8 × --local-mb`);
    const localBytes = Math.floor((localMb * MB) / TIERED_PARTITIONS);
    const segmentBytes = Math.max(MB, Math.floor(localBytes / 4));
    const readMsMax = 120_000 + 1000 * outageSeconds + 100 * mb;
    const topic = tieredTopic({ localBytes, segmentBytes });
    const load = tieredLoad(topic, readMsMax);
    const steps = Math.ceil((mb * MB) / (kills + 1) / load.stepBytes);
    const localBytesMax = TIERED_PARTITIONS * (localBytes + segmentBytes);
    const tiering = { topic, load, steps, localBytesMax, readMsMax };
    return {
      deploy,
      workloads: [load],
      async faults(run) {
        for (let kill = 0; kill < kills; kill++) {
          await killLeader(run, tiering, kill % TIERED_PARTITIONS);
          if (kill === 0) await interruptStore(run, tiering, 1000 * outageSeconds);
        }
        await drain(run, tiering);
      },
      checks: [(run) => readWithOthers(run, tiering), (run) => deleteTopic(run, topic)],
      stepMsMax: 4 * readMsMax,
    };
  },
});

async function deploy(run: RunState): Promise<Deployment> {
  const minio = run.cleanup.use(await startMinio());
  const config = [
    ...minio.config,
    ...PROMPT_TIERING,
    "log.segment.delete.delay.ms=100",
    "odradek.tiered.delete.delay.ms=1000",
    ...["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"].map(
      (prefix) => `${prefix}.num.partitions=2`,
    ),
  ];
  return { ...(await startSite(run, { config })), minio };
}

/** The kill comes in the middle of the writes. */
async function killLeader(run: Run<Deployment>, tiering: Tiering, partition: number) {
  const { topic, load, steps } = tiering;
  const { deployment: site } = run;
  // Aborted transactions do not count as written.
  const dueBytes = load.bytes + (steps * load.stepBytes) / 3;
  const killing = until("the producers make progress", () => load.bytes >= dueBytes).then(() =>
    failOver(run, { site, topic: topic.name, partition }),
  );
  await Promise.all([load.write(site, { steps }), killing]);
  await untilHealthy(site.nodes, site.nodes.ids.length);
}

const stopStore: Fault<Deployment> = async ({ deployment: { minio } }) => {
  await minio.stop();
  return { what: "MinIO stopped", heal: () => minio.start() };
};

/** MinIO returns only after all steps are written, so the producers cannot have waited for it. */
async function interruptStore(run: Run<Deployment>, tiering: Tiering, outageMs: number) {
  const { load, steps } = tiering;
  await drain(run, tiering);
  const checkpoint = await run.checkpoint();
  await using cluster = connectTo(run.site.operator);
  const stopped = Promise.withResolvers<void>();
  const hold = async (): Promise<void> => {
    stopped.resolve();
    const intervalMs = outageMs / Math.ceil(steps / TIERED_PRODUCERS.length);
    await load.write(run.site, { steps, intervalMs });
  };
  const reader = "a consumer that starts during the outage";
  const reading = stopped.promise.then(() => checkpoint(cluster, reader));
  const [records] = await Promise.all([reading, inject(run, stopStore, { hold })]);
  run.log(`${reader} has read ${records} records`);
}

async function drain(run: Run<Deployment>, { topic, load, localBytesMax: bytesMax }: Tiering) {
  await using cluster = connectTo(run.site.operator);
  for (const node of run.deployment.nodes.ids) {
    await untilDrained(cluster.admin, { node, topic: topic.name, bytesMax });
  }
  run.log(`each node has at most ${megabytes(bytesMax)} of ${megabytes(load.bytes)} on disk`);
}

async function readWithOthers(run: Run, { topic, load, readMsMax }: Tiering): Promise<void> {
  for (const [reader, read] of Object.entries(READERS)) {
    const records = await read(run.site.operator.addresses, topic, AbortSignal.timeout(readMsMax));
    const count = await recordReads([records], load.readOf(topic.name, reader));
    run.verdicts.add(`${reader} reads the committed records`, count === load.records, `${count}`);
  }
}

async function deleteTopic({ deployment, verdicts }: Run<Deployment>, { name }: NewTopic) {
  const { minio } = deployment;
  let keys = await minio.keys();
  verdicts.add("the bucket has the topic", keys.length > 0, `${keys.length} objects`);
  await using cluster = connectTo(deployment.operator);
  unwrap((await cluster.admin.deleteTopics([name])).get(name));
  const status = (): string => `${keys.length} objects are left, such as ${keys[0]}`;
  await until(status, async () => (keys = await minio.keys()).length === 0);
  verdicts.none("the deleted topic leaves no object or multipart upload", await minio.uploads());
}
