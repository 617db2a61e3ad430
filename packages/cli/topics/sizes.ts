// topics sizes: shows which topics fill the brokers' disks, largest first.

import { reason } from "@odradek/base";
import type { DescribedLogDir } from "@odradek/client";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import { sizeText } from "@odradek/operations/texts";
import { Failure } from "../failure.ts";
import { type Cell, NONE, printTable } from "../groups/table.ts";
import { warnOfUnknown } from "../operations/unknown.ts";
import type { Terminal } from "../terminal.ts";
import type { TopicsContext } from "./flags.ts";
import { selectTopics } from "./select.ts";

export interface BrokerDirectory extends DescribedLogDir {
  readonly broker: number;
}

export interface TopicSize {
  readonly name: string;
  /** Local segments of all replicas, including those that move between directories. */
  readonly sizeBytes: number;
  /** The fraction of the bytes of all topics in the same directories. */
  readonly share: number;
  readonly replicas: number;
}

export interface DirectorySize {
  readonly broker: number;
  readonly path: string;
  readonly sizeBytes: number;
  /** The capacity and free space of the volume; null if the broker does not report them. */
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
  readonly largestTopic: string | null;
}

const BAR_CELLS = 20;
const EIGHTHS = " ▏▎▍▌▋▊▉";

/** Throws Failure, after the output, if a broker or directory is missing from the sums. */
export async function showSizes(context: TopicsContext): Promise<void> {
  const { cluster, flags, terminal } = context;
  const selected = new Set((await selectTopics(context)).map(({ name }) => name));
  const problems: string[] = [];
  const read = await readDirectories(context, problems);
  // Without a selection, the replicas of deleted and hidden topics count too: they use the disk.
  const isAll = (flags.names ?? flags.topic ?? flags.excludeInternal) === undefined;
  const topics = topicSizes(read).filter(({ name }) => isAll || selected.has(name));
  const directories = read.map(directorySize);
  if (flags.json === true) terminal.print(JSON.stringify({ topics, directories, problems }));
  else if (read.length > 0) printSizes(topics, directories, terminal);
  if (isAll) warnOfUnknown(await findHiddenTopics(cluster), terminal);
  if (problems.length > 0) throw new Failure(problems);
}

/** The online directories that the flags select. */
async function readDirectories(
  context: TopicsContext,
  problems: string[],
): Promise<BrokerDirectory[]> {
  const { admin, flags } = context;
  const reads = (await selectBrokers(context)).map(async (broker) => {
    try {
      return (await admin.describeLogDirs(broker)).map((one) => ({ ...one, broker }));
    } catch (error) {
      problems.push(`Broker ${broker} is not counted: ${reason(error)}`);
      return [];
    }
  });
  const all = (await Promise.all(reads)).flat();
  const wanted = flags.logDir?.replace(/(?<=.)\/+$/, "");
  const selected = all.filter(({ path }) => path === (wanted ?? path));
  if (selected.length === 0 && all.length > 0) {
    const paths = [...new Set(all.map(({ path }) => path))].join(", ");
    throw new Failure([`Unknown log directory ${wanted}: expected one of ${paths}`, ...problems]);
  }
  for (const { broker, path, refusal } of selected) {
    if (refusal === undefined) continue;
    problems.push(`Directory ${path} of broker ${broker} is not counted: ${refusal.message}`);
  }
  return selected.filter(({ refusal }) => refusal === undefined);
}

async function selectBrokers({ admin, flags, terminal }: TopicsContext): Promise<number[]> {
  const live = (await admin.describeCluster()).nodes.map(({ id }) => id).sort((a, b) => a - b);
  if (flags.broker !== undefined) {
    if (live.includes(flags.broker)) return [flags.broker];
    throw new Failure(`Broker ${flags.broker} is unknown or down: expected ${live.join(", ")}`);
  }
  const partitions = (await admin.listTopics()).flatMap((topic) => topic.partitions);
  const assigned = new Set(partitions.flatMap(({ replicas }) => replicas));
  for (const id of assigned.difference(new Set(live))) {
    terminal.remark(`Warning: Broker ${id} is down, so its replicas are not counted`, "warning");
  }
  return live;
}

/** Largest first, and by name among equals. */
export function topicSizes(directories: readonly DescribedLogDir[]): TopicSize[] {
  const all = directories.flatMap(({ replicas }) => replicas);
  const total = bytesOf(all);
  const topics = Array.from(
    Map.groupBy(all, ({ topic }) => topic),
    ([name, replicas]) => {
      const sizeBytes = bytesOf(replicas);
      const share = total === 0 ? 0 : sizeBytes / total;
      return { name, sizeBytes, share, replicas: replicas.length };
    },
  );
  return topics.sort((a, b) => b.sizeBytes - a.sizeBytes || (a.name < b.name ? -1 : 1));
}

function bytesOf(replicas: DescribedLogDir["replicas"]): number {
  return replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function directorySize(directory: BrokerDirectory): DirectorySize {
  const { broker, path, replicas, totalBytes = null, usableBytes = null } = directory;
  const sizeBytes = bytesOf(replicas);
  const largestTopic = sizeBytes === 0 ? null : (topicSizes([directory])[0]?.name ?? null);
  return { broker, path, sizeBytes, totalBytes, usableBytes, largestTopic };
}

function printSizes(
  topics: readonly TopicSize[],
  directories: readonly DirectorySize[],
  terminal: Terminal,
): void {
  const topicRows = topics.map(({ name, sizeBytes, share, replicas }) => {
    const bar = terminal.isOutputSeen ? ` ${barOf(share)}`.trimEnd() : "";
    return [name, sizeCell(sizeBytes), `${replicas}`.padStart(8), percentCell(share) + bar];
  });
  print(terminal, ["TOPIC", "SIZE".padStart(SIZE_WIDTH), "REPLICAS", " SHARE"], topicRows);
  terminal.print("");
  const directoryRows = directories.map((one) => {
    const { totalBytes: total, usableBytes: free } = one;
    const used = total && free !== null ? percentCell(1 - free / total) : NONE.padStart(6);
    const sizes = [one.sizeBytes, free].map(sizeCell);
    return [one.broker, one.path, ...sizes, used.padStart(9), one.largestTopic ?? NONE];
  });
  const sizes = ["SIZE", "DISK-FREE"].map((title) => title.padStart(SIZE_WIDTH));
  print(terminal, ["BROKER", "DIRECTORY", ...sizes, "DISK-USED", "LARGEST-TOPIC"], directoryRows);
}

const SIZE_WIDTH = "1023 bytes".length;

function sizeCell(bytes: number | null): string {
  return (bytes === null ? NONE : sizeText(bytes)).padStart(SIZE_WIDTH);
}

function percentCell(share: number): string {
  return `${(100 * share).toFixed(1)}%`.padStart(6);
}

function barOf(share: number): string {
  const eighths = Math.round(share * BAR_CELLS * 8);
  return "█".repeat(eighths >> 3) + EIGHTHS[eighths & 7];
}

function print(terminal: Terminal, titles: readonly string[], rows: readonly Cell[][]): void {
  const last = titles.length - 1;
  const columns = titles.map((title, i) => ({ title, width: title.length, isRagged: i === last }));
  printTable(terminal, columns, rows);
}
