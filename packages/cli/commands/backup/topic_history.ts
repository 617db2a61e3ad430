// odradek backup list --topic: what each point has of a topic. It reads the bucket itself, since a
// broker's listing would show a topic to users who may not describe it.

import { runAtMost } from "@odradek/base/async/at_most";
import { sizeText } from "@odradek/operations/texts";
import type { BackedUpTopic, CatalogEntry } from "@odradek/protocol/schemas/backup";
import type { BackupLocation } from "@odradek/tiered/backup/format";
import { readCatalog, readPoint } from "@odradek/tiered/backup/reader";
import { hasKind } from "@odradek/tiered/failure";
import { Failure } from "../../failure.ts";
import { openBucket } from "../../flags/bucket.ts";
import { printTable } from "../../groups/table.ts";
import { asFault, locateBackups } from "../../restore/backup_source.ts";
import { offsetCountOf } from "../../restore/point_choice.ts";
import type { Terminal } from "../../terminal.ts";
import type { CatalogFlags } from "./catalog.ts";

const TITLES = ["POINT", "STARTED", "TOPIC-ID", "OFFSETS", "RECORDS", "SIZE", "OLDEST", "NEWEST"];
const READS_MAX = 4;

type TopicRow = ReturnType<typeof rowOf>;

function rowOf({ id, startedMs, isDamaged, isHeld }: CatalogEntry, topic: BackedUpTopic) {
  const { topicId, partitions } = topic;
  const firsts = partitions.map(({ firstTimestamp }) => firstTimestamp).filter((ms) => ms >= 0);
  const newestMs = partitions.reduce((max, one) => Math.max(max, one.maxTimestamp), -1);
  return {
    id,
    startedMs,
    topicId,
    records: offsetCountOf(topic),
    sizeBytes: partitions.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    oldestMs: firsts.length === 0 ? null : firsts.reduce((a, b) => Math.min(a, b)),
    newestMs: newestMs < 0 ? null : newestMs,
    isComplete: partitions.every(({ problem }) => problem === null),
    isDamaged,
    isHeld,
    partitions: partitions.map(({ startOffset, endOffset, problem }, partition) => {
      return { partition, startOffset, endOffset, problem };
    }),
  };
}

async function readRows(location: BackupLocation, name: string, terminal: Terminal) {
  const warn = (message: string): void => terminal.remark(`Warning: ${message}`, "warning");
  const rows: TopicRow[] = [];
  const reads = (await readCatalog(location, warn)).points.map((entry) => async () => {
    try {
      const { topics } = await readPoint(location, entry.object);
      const topic = topics.find((one) => one.name === name);
      if (topic !== undefined) rows.push(rowOf(entry, topic));
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      warn(`Point ${entry.id} cannot be read: ${error.message}`);
    }
  });
  await runAtMost(READS_MAX, reads);
  return rows.sort((a, b) => a.id - b.id);
}

function cellsOf(row: TopicRow): (string | number)[] {
  const { id, topicId, records, partitions, isComplete, isDamaged, isHeld } = row;
  const time = (ms: number | null): string => (ms === null ? "-" : (new Date(ms).toJSON() ?? "-"));
  const start = partitions.reduce((min, one) => Math.min(min, one.startOffset), Infinity);
  const end = partitions.reduce((max, one) => Math.max(max, one.endOffset), 0);
  const offsets = records === 0 ? "-" : `${start}-${end - 1}`;
  const marks = (isDamaged ? ",damaged" : "") + (isHeld ? ",held" : "");
  const state = (isComplete ? "complete" : "incomplete") + marks;
  const content = [
    offsets,
    records,
    sizeText(row.sizeBytes),
    time(row.oldestMs),
    time(row.newestMs),
  ];
  return [id, time(row.startedMs), topicId, ...content, state];
}

export async function listTopic(
  topic: string,
  flags: CatalogFlags,
  terminal: Terminal,
): Promise<void> {
  using bucket = await openBucket(flags, terminal);
  const rows = await locateBackups(bucket, flags.fromCluster)
    .then((location) => readRows(location, topic, terminal))
    .catch((error: unknown) => Promise.reject(asFault(error)));
  if (flags.json === true) terminal.print(JSON.stringify({ topic, points: rows }));
  if (rows.length === 0) throw new Failure(`No backup point has topic ${topic}`);
  if (flags.json === true) return;
  const columns = [...TITLES, "STATE"].map((title) => {
    return { title, width: title.length, isRagged: title === "STATE" };
  });
  printTable(terminal, columns, rows.map(cellsOf));
}
