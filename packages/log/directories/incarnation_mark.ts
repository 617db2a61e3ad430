// Which incarnation of the broker had a log directory last, and in which run of the machine: a file
// of ours beside Kafka's `.kafka_cleanshutdown`, by which a process that was killed is told from a
// machine that lost power. Kafka takes both for an unclean stop, and leaves it alone.
//
// | the last incarnation ended by | clean stop's file | boot id  | its records are there     |
// |-------------------------------|-------------------|----------|---------------------------|
// | a stop in order               | there             | any      | all                       |
// | a kill                        | none              | the same | all: the page cache stays |
// | a loss of power, a panic      | none              | another  | those that were synced    |
//
// It is never synced, for no other run of the machine believes it. Nor does who finds the volume on
// another device, or mounted anew: it may have been taken away with what was not written yet.

import type { DataFile, Files, Mount } from "@odradek/base";
import { readText } from "./checkpoints.ts";

const FILE = ".odradek_incarnation";

export interface IncarnationMark {
  /**
   * Invalidates the mark, because the disk may have lost writes without a reboot. It is
   * synchronous, since the process may be about to exit. Throws Fault if the disk fails.
   */
  revoke(): void;
}

/** Writes the incarnation mark. Returns undefined if the OS provides no boot id. */
export async function markIncarnation(
  files: Files,
  path: string,
  brokerEpoch: number,
): Promise<IncarnationMark | undefined> {
  const bootId = await files.bootId();
  if (bootId === undefined) return undefined;
  const file = await files.open(`${path}/${FILE}`, { create: true });
  const mount = await files.mountOf(path);
  write(file, `${bootId} ${brokerEpoch}\n${mount === undefined ? "" : lineOf(mount)}`);
  return { revoke: () => write(file, "revoked") };
}

/** The broker epoch of the incarnation whose writes all survived; -1 if none is known. */
export async function markedIncarnation(files: Files, path: string): Promise<number> {
  const text = await readText(files, `${path}/${FILE}`) ?? "";
  const [, bootId, brokerEpoch, mounted = ""] = /^(\S+) (\d+)\n(?:(.*)\n)?/.exec(text) ?? [];
  if (bootId === undefined || bootId !== await files.bootId()) return -1;
  return isStillMounted(mounted, await files.mountOf(path)) ? Number(brokerEpoch) : -1;
}

function lineOf({ device, namespace, id }: Mount): string {
  return `${device} ${namespace} ${id}`;
}

/** As far as the mark and the system tell. A container that was made anew sees it by other ids. */
function isStillMounted(mounted: string, now: Mount | undefined): boolean {
  const [device, namespace, id] = mounted.split(" ");
  if (now === undefined || id === undefined) return true;
  return device === now.device && (namespace !== now.namespace || id === now.id);
}

/** Only what a mark has counts: what was there may have been longer. */
function write(file: DataFile, lines: string): void {
  file.write([new TextEncoder().encode(`${lines}\n`)], 0);
}
