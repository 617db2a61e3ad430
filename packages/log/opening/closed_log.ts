// A log that was closed in order, as it is written down for the next start: what a survey of its
// directory would find, and when everything that a survey looks at was changed last. If somebody
// has had hands on it since, the survey is made after all.

import type { Files } from "@odradek/base";
import { LEADER_EPOCH_FILE } from "../directories/checkpoints.ts";
import type { ClosedLogs } from "../directories/closed_logs.ts";
import { segmentFileName, type SegmentSuffix } from "../segments/parts.ts";
import type { Survey } from "./survey.ts";

interface ClosedLog {
  readonly survey: Survey;
  /** Of `placesOf`, in their order; wall clock ms, null: there is no such file. */
  readonly modifiedMs: readonly (number | null)[];
}

/** What is longer, of very many segments or producers, is looked for at the start. */
const CHARS_MAX = 8192;

/** Returns a line for `writeClosedLogs`; empty if the next startup must inspect the directory. */
export function closedLogLine(files: Files, directory: string, survey: Survey): string {
  const modifiedMs = placesOf(directory, survey).map((path) => files.modifiedMs(path) ?? null);
  const text = JSON.stringify({ survey, modifiedMs } satisfies ClosedLog);
  return text.length > CHARS_MAX ? "" : `${nameOf(directory)} ${text}\n`;
}

/** Returns a log's saved state; undefined if there is none or the files have changed since. */
export function closedLog(
  files: Files,
  directory: string,
  logs: ClosedLogs,
): Survey | undefined {
  const text = logs.get(nameOf(directory));
  if (text === undefined) return undefined;
  const { survey, modifiedMs } = JSON.parse(text) as ClosedLog;
  const isSame = placesOf(directory, survey)
    .every((path, i) => (files.modifiedMs(path) ?? null) === modifiedMs[i]);
  return isSame ? survey : undefined;
}

/** The marks and temporary files of an operation that a crash has interrupted. */
const UNFINISHED = /^\.odradek_|\.(swap|cleaned|deleted)$/;

/**
 * As `closedLog`, after a crash. A power loss can keep a write without its file time, so the
 * segments must also have the names and sizes that they had.
 */
export async function untouchedLog(
  files: Files,
  directory: string,
  logs: ClosedLogs,
): Promise<Survey | undefined> {
  const survey = closedLog(files, directory, logs);
  if (survey === undefined) return undefined;
  const entries = (await files.list(directory)) ?? [];
  if (entries.some(({ name }) => UNFINISHED.test(name))) return undefined;
  const found = entries.filter(({ name }) => name.endsWith(".log"));
  const sizes = new Map(found.map(({ name, size }) => [name, size]));
  const isSame = survey.segments.every(
    (one) => sizes.get(segmentFileName(one.baseOffset, "log")) === one.sizes.log,
  );
  return isSame && sizes.size === survey.segments.length ? survey : undefined;
}

/** The names in the directory, and the files that a start would do without, or go wrong with. */
function placesOf(directory: string, { segments }: Survey): readonly string[] {
  const files = segments.flatMap(({ baseOffset, abortedCount }) => {
    const suffixes = ["log", "index", "timeindex", ...abortedCount > 0 ? ["txnindex"] : []];
    return suffixes.map((suffix) => segmentFileName(baseOffset, suffix as SegmentSuffix));
  });
  return [directory, ...[LEADER_EPOCH_FILE, ...files].map((name) => `${directory}/${name}`)];
}

function nameOf(directory: string): string {
  return directory.slice(directory.lastIndexOf("/") + 1);
}
