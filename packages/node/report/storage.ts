// The storage section: what lies in the log directories, how full their volumes are, and whether
// the logs end as they should.

import { type Clock, Fault, type Files, type Jobs, METADATA_TOPIC, reason } from "@odradek/base";
import {
  CLEAN_SHUTDOWN_FILE,
  CLEANER_FILE,
  HIGH_WATERMARK_FILE,
  LOG_START_FILE,
  META_FILE,
  parsePartitionDirectory,
  readIdentity,
  RECOVERY_POINT_FILE,
} from "@odradek/log/directories/mod";
import { inspectReplicas, type ReplicasRequest } from "./inspection/replicas.ts";
import { isLocked } from "./locked.ts";
import { jsonFile, type ReportPart, textFile } from "./report_file.ts";

export interface InspectedDisks {
  readonly files: Files;
  /** Looking at thousands of logs takes seconds. */
  readonly jobs: Pick<Jobs, "run">;
  readonly clock: Clock;
  readonly directories: readonly string[];
}

interface FoundDirectory {
  readonly path: string;
  /** Why it cannot be read. */
  readonly error?: string;
  /** Names of the replicas' directories. */
  readonly replicas: readonly string[];
  readonly [fact: string]: unknown;
}

/** Copied as they are, if they are not larger. */
const COPIED = [META_FILE, RECOVERY_POINT_FILE, LOG_START_FILE, HIGH_WATERMARK_FILE, CLEANER_FILE];
const COPY_BYTES_MAX = 4 << 20;
const REPLICAS_AT_ONCE = 100;
/** A caller that cannot wait for all has the first ones. */
const REPLICAS_OF_FILE = 1000;
/** What is not inspected by then is counted. */
const INSPECTION_MS_MAX = 30_000;

/**
 * Yields `directories.json`, and for each directory by its place there `0/replicas.jsonl` with a
 * line for each of the first thousand replicas, `0/replicas-1000.jsonl`, and so on.
 */
export async function* storageFiles(disks: InspectedDisks): AsyncGenerator<ReportPart> {
  const { files, jobs, clock, directories } = disks;
  const untilMs = clock.monotonic() + INSPECTION_MS_MAX;
  const found = yield* directoriesFile(files, directories);
  for (const [i, { path, replicas }] of found.entries()) {
    for (const name of COPIED) {
      const bytes = await files.readWhole(`${path}/${name}`, COPY_BYTES_MAX).catch(() => undefined);
      if (bytes !== undefined) yield { name: `${i}/${name}`, bytes };
    }
    for (let at = 0; at < replicas.length; at += REPLICAS_OF_FILE) {
      const name = at === 0 ? "replicas.jsonl" : `replicas-${at}.jsonl`;
      const some = replicas.slice(at, at + REPLICAS_OF_FILE);
      const text = await inspected({ directory: path, names: some }, { jobs, clock, untilMs });
      yield textFile(`${i}/${name}`, text);
    }
  }
}

/** Yields only `directories.json`, which opens no log, and returns the listings. */
export async function* directoriesFile(
  files: Files,
  directories: readonly string[],
): AsyncGenerator<ReportPart, FoundDirectory[]> {
  const found = await Promise.all(directories.map((path) => findIn(files, path)));
  yield jsonFile(
    "directories.json",
    found.map((one) => ({ ...one, replicas: one.replicas.length })),
  );
  return found;
}

interface Inspecting extends Pick<InspectedDisks, "jobs" | "clock"> {
  readonly untilMs: number;
}

async function inspected(
  { directory, names }: ReplicasRequest,
  { jobs, clock, untilMs }: Inspecting,
): Promise<string> {
  let text = "";
  for (let at = 0; at < names.length; at += REPLICAS_AT_ONCE) {
    if (clock.monotonic() >= untilMs) return `${text}{"leftOut":${names.length - at}}\n`;
    const some = { directory, names: names.slice(at, at + REPLICAS_AT_ONCE) };
    text += await jobs.run(inspectReplicas, some);
  }
  return text;
}

/** One failed disk does not hide the others. */
async function findIn(files: Files, path: string): Promise<FoundDirectory> {
  try {
    const entries = await files.list(path);
    if (entries === undefined) return { path, error: "It does not exist", replicas: [] };
    const isReplica = ({ kind, name }: (typeof entries)[number]): boolean =>
      kind === "directory" && parsePartitionDirectory(name) !== undefined;
    const replicas = entries.filter(isReplica);
    return {
      path,
      ...(await files.space(path)),
      ...(await identityOf(files, path)),
      cleanShutdown: entries.some(({ name }) => name === CLEAN_SHUTDOWN_FILE),
      isLocked: await isLocked(path),
      files: entries
        .filter(({ kind }) => kind === "file")
        .map(({ name, size, modifiedMs }) => ({ name, size, modifiedMs })),
      others: entries
        .filter((one) => one.kind !== "file" && !isReplica(one))
        .map(({ name }) => name),
      replicas: replicas.map(({ name }) => name).filter((name) => name !== `${METADATA_TOPIC}-0`),
    };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return { path, error: reason(error), replicas: [] };
  }
}

async function identityOf(files: Files, path: string): Promise<object> {
  try {
    return (await readIdentity(files, path)) ?? { error: "It is not formatted" };
  } catch (error) {
    return { error: reason(error) };
  }
}
