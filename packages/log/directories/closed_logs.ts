// What a stop in order writes down of the logs that it has closed, in a file of ours beside Kafka's
// `.kafka_cleanshutdown`: the next start need not look into every directory for it.
//
//   {"version":1,"brokerEpoch":17,"crc":2061718324}
//   orders-0 {"survey":{…},"modifiedMs":[…]}
//
// A line is valid until the log's files change, which `closed_log.ts` detects. So it also saves
// an idle partition its recovery after a later crash. A later clean shutdown of Kafka invalidates
// the whole file, and the next start removes it.

import { Fault, type Files } from "@odradek/base";
import { crc32c } from "@odradek/protocol/wire/crc32c";
import { readText, replaceFile } from "./checkpoints.ts";

const FILE = ".odradek_closed_logs";
/** Releases up to 0.4.0 write 0. They leave the marks of a crash, which an inspection removes. */
const VERSION = 1;

/** The saved state of each closed log, by the name of its directory. */
export type ClosedLogs = Map<string, string>;

/**
 * Saves the state of closed logs. `brokerEpoch` is that of the exiting incarnation, and `lines` are
 * newline-terminated. The file only speeds up startup, so a full disk is not an error.
 */
export async function writeClosedLogs(
  files: Files,
  path: string,
  { brokerEpoch, lines }: { readonly brokerEpoch: number; readonly lines: string },
): Promise<void> {
  try {
    await replaceFile(files, `${path}/${FILE}`, `${headerOf(brokerEpoch, lines)}\n${lines}`);
  } catch (error) {
    if (!(error instanceof Fault && error.kind === "disk full")) throw error;
    await files.remove(`${path}/${FILE}.tmp`);
  }
}

/** The broker incarnation that last used the directory. */
export interface LastIncarnation {
  /** The epoch in the clean shutdown file; -1 if there is none. */
  readonly brokerEpoch: number;
  readonly wasClean: boolean;
}

/** Reads the saved state of closed logs; empty if there is no valid state. */
export async function readClosedLogs(
  files: Files,
  path: string,
  last: LastIncarnation,
): Promise<ClosedLogs> {
  const text = await readText(files, `${path}/${FILE}`);
  if (text === undefined) return new Map();
  const headerEnd = text.indexOf("\n");
  const lines = text.slice(headerEnd + 1);
  if (!counts(text.slice(0, Math.max(0, headerEnd)), lines, last)) {
    await files.remove(`${path}/${FILE}`);
    return new Map();
  }
  return new Map(lines.split("\n").filter((line) => line !== "").map((line) => {
    const space = line.indexOf(" ");
    return [line.slice(0, space), line.slice(space + 1)];
  }));
}

function counts(header: string, lines: string, last: LastIncarnation): boolean {
  const brokerEpoch = Number(/"brokerEpoch":(\d+),/.exec(header)?.[1] ?? Number.NaN);
  const isOfLast = !last.wasClean || brokerEpoch === last.brokerEpoch;
  return isOfLast && header === headerOf(brokerEpoch, lines);
}

function headerOf(brokerEpoch: number, lines: string): string {
  const crc = crc32c(new TextEncoder().encode(lines));
  return JSON.stringify({ version: VERSION, brokerEpoch, crc });
}
