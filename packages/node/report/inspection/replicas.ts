// Looks at the directories of replicas without changing them: their segments, and whether the last
// one ends as it should. Only what stands behind its last index entry is read and checked.

import { type Files, type Job, reason } from "@odradek/base";
import { DataSource } from "@odradek/log/disk/data_source";
import { decodeOffsetEntry, OFFSET_ENTRY_BYTES } from "@odradek/log/segments/offset_index";
import { segmentFileName } from "@odradek/log/segments/parts";
import { scan } from "@odradek/log/segments/scan";
import { segmentOffsetsAmong } from "@odradek/log/segments/segment_files";
import { TIME_ENTRY_BYTES } from "@odradek/log/segments/time_index";
import { jsonLine } from "../report_file.ts";
import { yieldToOthers } from "./priority.ts";

export interface ReplicasRequest {
  readonly directory: string;
  /** Names of the replica directories in it. */
  readonly names: readonly string[];
}

/** Returns a line of JSON for each replica. */
export const inspectReplicas: Job<ReplicasRequest, string> = {
  module: import.meta.url,
  name: "inspectReplicas",
  run: async ({ directory, names }, files) => {
    yieldToOthers();
    let text = "";
    for (const name of names) text += jsonLine(await inspect(files, `${directory}/${name}`, name));
    return text;
  },
};

const SEGMENTS_MAX = 50;
/** A running node writes its indexes once a minute. More than this is read of no log. */
const TAIL_BYTES_MAX = 16 << 20;
/** Smaller files are read whole, which takes a tenth of the time. */
const SMALL_BYTES = 256 << 10;

async function inspect(files: Files, path: string, replica: string): Promise<object> {
  const entries = (await files.list(path)) ?? [];
  const sizes = new Map(entries.map(({ name, size }) => [name, size]));
  const offsets = segmentOffsetsAmong(entries);
  const last = offsets.at(-1);
  const found = {
    replica,
    bytes: entries.reduce((sum, { size }) => sum + size, 0),
    segments: offsets.length,
    /** Base offset and bytes of the log, the newest last. */
    lastSegments: offsets
      .slice(-SEGMENTS_MAX)
      .map((offset) => [offset, sizes.get(segmentFileName(offset, "log")) ?? 0]),
    writtenAt: new Date(Math.max(0, ...entries.map((one) => one.modifiedMs))).toISOString(),
  };
  const problems = raggedIndexes(offsets, sizes);
  if (last === undefined) return { ...found, problems };
  try {
    const end = await readEnd(files, path, { baseOffset: last, sizes });
    return { ...found, ...end, problems: [...problems, ...end.problems] };
  } catch (error) {
    return { ...found, problems: [...problems, reason(error)] };
  }
}

function raggedIndexes(offsets: readonly number[], sizes: ReadonlyMap<string, number>): string[] {
  const kinds = [
    ["index", OFFSET_ENTRY_BYTES],
    ["timeindex", TIME_ENTRY_BYTES],
  ] as const;
  return offsets.flatMap((offset) =>
    kinds.flatMap(([suffix, entryBytes]) => {
      const name = segmentFileName(offset, suffix);
      const size = sizes.get(name);
      // The last ones are made when they are first written.
      if (size === undefined) return offset === offsets.at(-1) ? [] : [`${name} is missing`];
      return size % entryBytes === 0
        ? []
        : [`${name} has ${size} bytes, which is not a multiple of the entry size`];
    }),
  );
}

interface LogEnd {
  /** Offset after the last whole batch. Absent: it was not reached. */
  readonly endOffset?: number;
  /** Bytes behind it. A running node may be writing them, and a start cuts them off. */
  readonly unfinishedBytes?: number;
  /** Offset from which on the checksums were compared. */
  readonly checkedFrom?: number;
  readonly problems: readonly string[];
}

interface LastSegment {
  readonly baseOffset: number;
  /** By the name of the file. */
  readonly sizes: ReadonlyMap<string, number>;
}

async function readEnd(
  files: Files,
  directory: string,
  { baseOffset, sizes }: LastSegment,
): Promise<LogEnd> {
  const open = async (suffix: "log" | "index"): Promise<OpenedFile> => {
    const name = segmentFileName(baseOffset, suffix);
    return await openFile(files, `${directory}/${name}`, sizes.get(name) ?? 0);
  };
  // The index comes first, since a running node may append to both files in between.
  await using index = await open("index");
  const entry = await lastEntry(index, baseOffset);
  await using log = await open("log");
  if (log.size === 0) return { endOffset: baseOffset, problems: [] };
  const start = entry?.position ?? 0;
  if (start >= log.size) {
    return {
      problems: [`The index refers to position ${start}, but the log has ${log.size} bytes`],
    };
  }
  if (log.size - start > TAIL_BYTES_MAX) return { problems: [] };
  let [endOffset, end, checkedFrom] = [baseOffset, start, undefined as number | undefined];
  const lastOffsets = new Set<number>();
  for await (const { position, batch } of scan(log, start)) {
    if (!batch.isCrcValid()) {
      const what = `The batch at offset ${batch.headerOffset} is damaged`;
      return { ...(checkedFrom !== undefined && { checkedFrom }), endOffset, problems: [what] };
    }
    lastOffsets.add(batch.lastOffset);
    checkedFrom ??= batch.baseOffset;
    [endOffset, end] = [batch.nextOffset, position + batch.sizeBytes];
  }
  // An entry can cover an append of several batches: the first position, and the last offset.
  const [first] = lastOffsets;
  if (entry !== undefined && first !== undefined && !lastOffsets.has(entry.offset)) {
    return { problems: [`The index has offset ${entry.offset} where the log has ${first}`] };
  }
  const unfinishedBytes = log.size - end;
  return {
    endOffset,
    ...(checkedFrom !== undefined && { checkedFrom }),
    ...(unfinishedBytes > 0 && { unfinishedBytes }),
    problems: [],
  };
}

type OpenedFile = Pick<DataSource, "size" | "read"> & AsyncDisposable;

/** A missing file has no bytes. */
async function openFile(files: Files, path: string, size: number): Promise<OpenedFile> {
  if (size > SMALL_BYTES) return await DataSource.open(path);
  const bytes = (size > 0 && (await files.readWhole(path))) || new Uint8Array(0);
  return {
    size: bytes.length,
    read: async (position, length) => bytes.subarray(position, position + length),
    [Symbol.asyncDispose]: async () => undefined,
  };
}

/** Kafka makes the file long before it is filled: the rest are zeros. */
async function lastEntry(index: OpenedFile, baseOffset: number) {
  const size = index.size - (index.size % OFFSET_ENTRY_BYTES);
  if (size === 0) return undefined;
  const last = await index.read(size - OFFSET_ENTRY_BYTES, OFFSET_ENTRY_BYTES);
  if (last.some((byte) => byte !== 0)) return decodeOffsetEntry(last, baseOffset);
  const bytes = await index.read(0, size);
  const used = bytes.findLastIndex((byte) => byte !== 0);
  if (used < 0) return undefined;
  const at = used - (used % OFFSET_ENTRY_BYTES);
  return decodeOffsetEntry(bytes.subarray(at, at + OFFSET_ENTRY_BYTES), baseOffset);
}
