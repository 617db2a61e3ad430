// Judges the age of the last backup for the console and the command line.

import { COMMANDS, quoted } from "../commands.ts";
import { durationText } from "../texts.ts";
import type { BackupStatus } from "./backups.ts";

export interface BackupHealth {
  /** "failing": an error is being retried, but the last backup is not overdue. */
  readonly state:
    | "off"
    | "unknown"
    | "none"
    | "incomplete"
    | "damaged"
    | "overdue"
    | "failing"
    | "ok";
  readonly summary: string;
  /** The error that is being retried. */
  readonly problem?: string;
}

/** The alert BackupOverdue has the same limit. */
const AGE_INTERVALS_MAX = 2;

export function backupHealth(status: BackupStatus | undefined, nowMs: number): BackupHealth {
  if (status === undefined) return { state: "off", summary: "Backups are off" };
  return { ...stateOf(status, nowMs), ...(status.problem !== null && { problem: status.problem }) };
}

function lackOf({ points, exceptions }: BackupStatus, nowMs: number): string {
  const count = points.at(-1)?.exceptionCount ?? 0;
  const good = points.findLast(({ exceptionCount }) => exceptionCount === 0);
  const complete = good
    ? `the last complete one is ${durationText(nowMs - good.startedMs)} old`
    : "none is complete";
  const noun = count === 1 ? "partition" : "partitions";
  const lack = `The last backup is incomplete in ${count} ${noun}`;
  return [`${lack}, and ${complete}`, ...exceptions.slice(0, 1)].join(". ");
}

function stateOf(status: BackupStatus, nowMs: number): BackupHealth {
  const { nextId, points, intervalMs, problem } = status;
  if (nextId === 0) return { state: "unknown", summary: "The list of backups cannot be read" };
  const last = points.at(-1);
  if (last === undefined) return { state: "none", summary: "No complete backup" };
  if (last.exceptionCount > 0) return { state: "incomplete", summary: lackOf(status, nowMs) };
  const ageMs = nowMs - last.startedMs;
  const summary = `Last backup ${durationText(ageMs)} ago`;
  if (status.needsFullPoint) {
    const damage = last.isDamaged ? "is damaged" : "may be damaged";
    return {
      state: "damaged",
      summary: `The last backup ${damage}: run ${quoted(COMMANDS.createBackup())}`,
    };
  }
  if (intervalMs > 0 && -ageMs > AGE_INTERVALS_MAX * intervalMs) {
    const date = `${durationText(-ageMs)} in the future`;
    return { state: "overdue", summary: `The last backup is dated ${date}: check the clocks` };
  }
  if (intervalMs > 0 && ageMs > AGE_INTERVALS_MAX * intervalMs) {
    return { state: "overdue", summary: `${summary}, but due every ${durationText(intervalMs)}` };
  }
  if (problem !== null) return { state: "failing", summary: `${summary}; retrying after an error` };
  return { state: "ok", summary };
}

/** Describes a shorter retention that does not apply yet; empty if there is none. */
export function graceText({ grace, retentionMs }: BackupStatus): string {
  if (!grace) return "";
  const before = grace.retentionMs < 0 ? "unlimited" : durationText(grace.retentionMs);
  const change = `The retention of backups falls from ${before} to ${durationText(retentionMs)}`;
  return `${change} at ${new Date(grace.untilMs).toJSON()}`;
}
