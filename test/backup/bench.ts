// Benchmarks the backup and restore of one node beside rclone, which copies the same segment files
// with its default settings. Both use the same MinIO.

import { cpus } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { connect } from "@odradek/client";
import { createBackup, deleteBackup, describeBackups } from "@odradek/operations/backup/backups";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { wholeNumber } from "../harness/command_line.ts";
import { removeFolder } from "../harness/folders.ts";
import { LoadProcess } from "../harness/load_process.ts";
import { startMinio } from "../harness/minio.ts";
import { runCommand } from "../harness/run_command.ts";
import { median, p99 } from "../harness/statistics.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { pause } from "../harness/wait.ts";
import { Backlog } from "../tiered/bench/backlog.ts";
import { judge, printResults, reportResults, type Result } from "../tiered/bench/part.ts";
import { MB, megabytes, progress } from "../tiered/progress.ts";
import { backUp, backupConfig, limitRate, NEW_CLUSTER_ID, restore } from "./bucket.ts";
import { withMemoryPeak } from "./memory_peak.ts";

const TOPIC = { name: "backlog", partitions: 4, segmentBytes: 1024 * MB };

const { values } = parseArgs({
  options: {
    mb: { type: "string", default: "10240" },
    rounds: { type: "string", default: "5" },
    "phase-ms": { type: "string", default: "5000" },
  },
});
const bytes = wholeNumber("--mb", values.mb, 16) * MB;
const rounds = wholeNumber("--rounds", values.rounds, 1);
const phaseMs = wholeNumber("--phase-ms", values["phase-ms"], 1);

await using minio = await startMinio();
const config = backupConfig(minio, "bench");
const remote = `:s3:${minio.options.bucket}/rclone`;
const segmentsOf = (node: TestCluster) => ["--include", `/${TOPIC.name}-*/*.log`, node.folderOf(1)];

function rclone(...args: string[]): Promise<string> {
  const { endpoint = "", region = "", credentials: access } = minio.options;
  const credentials = access && "accessKeyId" in access ? access : undefined;
  const env = {
    RCLONE_CONFIG: "/dev/null",
    RCLONE_S3_PROVIDER: "Minio",
    RCLONE_S3_ENDPOINT: endpoint,
    RCLONE_S3_REGION: region,
    RCLONE_S3_ACCESS_KEY_ID: credentials?.accessKeyId ?? "",
    RCLONE_S3_SECRET_ACCESS_KEY: credentials?.secretAccessKey ?? "",
  };
  return runCommand("rclone", args, { env });
}

/** The CPU time of the whole machine, which includes MinIO and the kernel's writeback. */
function busySeconds(): number {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0) / 1000;
}

/** Returns MB/s. The dirty pages of earlier phases are written first. */
async function speedOf(what: string, copy: () => Promise<unknown>): Promise<number> {
  await runCommand("sync", []);
  const [startMs, startSeconds] = [performance.now(), busySeconds()];
  await copy();
  const speed = bytes / MB / ((performance.now() - startMs) / 1000);
  const cost = (busySeconds() - startSeconds) / (bytes / MB / 1024);
  progress(`${what}: ${speed.toFixed(0)} MB/s, ${cost.toFixed(1)} s of CPU time per GB`);
  return speed;
}

async function rcloneSpeeds(node: TestCluster): Promise<{ up: number; down: number }> {
  const local = join(node.folder, "download");
  const up = await speedOf("rclone upload", () => rclone("copy", ...segmentsOf(node), remote));
  const down = await speedOf("rclone download", () => rclone("copy", remote, local));
  await Promise.all([rclone("delete", remote), removeFolder(local)]);
  return { up, down };
}

async function measure(
  what: string,
  { node, baseline }: { node: TestCluster; baseline: number },
  copy: () => Promise<unknown>,
): Promise<Result[]> {
  const [value, memory] = await withMemoryPeak(what, node, () => speedOf(what, copy));
  return [{ what: `${what}, MB/s`, value, against: "rclone", baseline, atLeast: 0.5 }, memory];
}

/** Uploads for one phase, at the default rate of backups. */
async function rcloneAtDefaultRate(node: TestCluster): Promise<void> {
  const limits = ["--bwlimit", "50M", "--max-duration", `${phaseMs}ms`, "--retries", "1"];
  // Otherwise it would spend the phase on checksums of whole files, or skip the files.
  const atOnce = ["--s3-disable-checksum", "--ignore-times"];
  await rclone("copy", ...limits, ...atOnce, ...segmentsOf(node), remote).catch((error) => {
    if (!/max transfer duration/.test(String(error))) throw error;
  });
}

/** Each round begins a full backup, and cancels it after the phase. */
async function producerLatency(node: TestCluster): Promise<Result[]> {
  await using cluster = connect(node.addresses);
  await Backlog.create(node, { ...TOPIC, name: "steady", partitions: 1 });
  using steady = new LoadProcess(node.addresses, { topic: "steady", recordsPerSecond: 1000 });
  const during = async (phase: () => Promise<unknown>): Promise<number> => {
    await steady.sample();
    await phase();
    const { times, failed } = await steady.nonEmptySample();
    if (failed > 0) throw new Error(`${failed} writes have failed`);
    return p99(times);
  };
  const [quiet, copying, busy]: [number[], number[], number[]] = [[], [], []];
  for (let round = 0; round < rounds; round++) {
    // The producer warms up, or the cancelled uploads end.
    await during(() => pause(2 * phaseMs));
    quiet.push(await during(() => pause(phaseMs)));
    copying.push(await during(() => rcloneAtDefaultRate(node)));
    const id = (await describeBackups(cluster))?.nextId ?? 0;
    const signal = AbortSignal.timeout(phaseMs);
    const unlessOver = (error: unknown) => signal.aborted || Promise.reject(error);
    const upload = () => createBackup(cluster, { isFull: true, signal }).catch(unlessOver);
    busy.push(await during(upload));
    await deleteBackup(cluster, id);
  }
  const what = "producer's p99 during a backup at the default rate, ms";
  return [
    { what, value: median(busy), against: "no backup", baseline: median(quiet), atMost: 2 },
    { what, value: median(busy), against: "rclone at that rate", baseline: median(copying) },
  ];
}

/** Compares the sizes of the bucket, so that manifests and metadata count too. */
async function increment(node: TestCluster, backlog: Backlog): Promise<Result> {
  const stored = async (): Promise<number> =>
    JSON.parse(await rclone("size", "--json", `:s3:${minio.options.bucket}/bench`)).bytes / MB;
  const baseline = await stored();
  await backlog.write(bytes / 100);
  await backUp(node);
  const [what, value] = ["upload after 1 % of new data, MB", (await stored()) - baseline];
  return { what, value, against: "first backup", baseline, atMost: 0.03, isExact: true };
}

await using source = await startCluster({ nodes: 1, config });
progress(`writing ${megabytes(bytes)}`);
const backlog = await Backlog.create(source, TOPIC);
await backlog.write(bytes);
const { up, down } = await rcloneSpeeds(source);
await limitRate(source, Number.MAX_SAFE_INTEGER);
const results = await measure("backup", { node: source, baseline: up }, () => backUp(source));
await limitRate(source);
results.push(await increment(source, backlog), ...(await producerLatency(source)));
await source[Symbol.asyncDispose]();

await using target = await startCluster({ nodes: 1, config: [NEW_CLUSTER_ID] });
const restoreFirst = () => restore(target, config, ["--point", "1"]);
results.push(...(await measure("restore", { node: target, baseline: down }, restoreFirst)));
reportResults("backup", results);
const verdicts = new Verdicts();
printResults(results.map((result) => judge(verdicts, result)));
process.exitCode = verdicts.end();
