// Rules about how runs of nodes ended, and what their logs complain of.

import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import type { LogLine, NodeRun } from "../../diagnosis/facts/runs.ts";
import { durationText } from "../../texts.ts";

const DAY_MS = 24 * 3600 * 1000;
const HOUR_MS = 3600 * 1000;

/** The last run of a node that is dead, and a recent one of a node that runs again. */
export const uncleanEnds: Rule = ({ nodes, kubernetes, manifest: { createdMs } }) =>
  [...nodes.values()].flatMap(({ id, isLive, runs }): FindingFields[] => {
    const run = isLive ? runs.at(-2) : runs.at(-1);
    if (run === undefined || run.end === "running") return [];
    if (isLive && (run.end === "stopped" || createdMs - run.lastMs > DAY_MS)) return [];
    // Kubernetes deletes pods also while they start, which ends them at once. If the container was
    // killed, `pods` tells of it.
    const isPod = kubernetes.pods.length > 0;
    if (isLive && isPod && run.end === "killed" && !run.wasReady) return [];
    return [
      {
        severity: isLive ? "warning" : "error",
        subject: `node ${id}`,
        message: `${isLive ? "its previous run exited" : "it exited"} ${endText(run)}`,
        sinceMs: run.lastMs,
        remedy: remedyOf(run, isLive),
        files: [run.file],
      },
    ];
  });

function endText({ end, wasStopping, lastError }: NodeRun): string {
  if (end === "stopped") return "cleanly and was not restarted";
  if (end === "failed") return `with an error: ${messageOf(lastError)}`;
  if (wasStopping) return "during shutdown: it was killed before the shutdown completed";
  const error = lastError === undefined ? "" : `; its last error: ${messageOf(lastError)}`;
  return `without logging a shutdown; it was probably killed${error}`;
}

function remedyOf({ end, wasStopping }: NodeRun, isLive: boolean): string {
  if (end === "stopped") return "start it";
  if (end === "killed" && wasStopping) {
    const more =
      "allow a minute for shutdown: terminationGracePeriodSeconds in Kubernetes, " +
      "stop_grace_period in compose, TimeoutStopSec in systemd";
    return isLive ? more : `start it: it recovers its logs; next time ${more}`;
  }
  const why =
    end === "failed"
      ? "see its log for the cause"
      : "possible causes are kill -9, the kernel's OOM killer (dmesg, kubectl describe pod) " +
        "and power loss";
  return isLive ? why : `${why}; start it: it recovers its logs`;
}

export function messageOf(line: LogLine | undefined): string {
  if (line === undefined) return "";
  const { msg, err } = line;
  const text = msg.replace(/^The node exits: /, "");
  return err?.message === undefined || text.includes(err.message)
    ? text
    : `${text}: ${err.message}`;
}

/** Level error means that an operator must act. */
export const loggedErrors: Rule = ({ nodes, platformRuns, manifest: { createdMs } }) => {
  const own = [...nodes.values()].map(({ id, runs }) => ({
    subject: `node ${id}`,
    run: runs.at(-1),
  }));
  const told = new Set(own.flatMap(({ run }) => run?.errors ?? []).map(keyOf));
  // A node that could not be asked has told the log of its pod or container.
  const ofOthers = [...platformRuns].map(([subject, run]) => ({
    subject,
    run: { ...run, errors: run.errors.filter((line) => !told.has(keyOf(line))) },
  }));
  return [...own, ...ofOthers].flatMap(({ subject, run }): FindingFields[] => {
    if (run?.end !== "running") return [];
    const recent = run.errors.filter(({ time }) => createdMs - Date.parse(time) < HOUR_MS);
    const [first, last] = [recent[0], recent.at(-1)];
    if (first === undefined) return [];
    const spanMs = createdMs - Date.parse(first.time);
    const count = recent.length === 1 ? "an error" : `${recent.length} errors`;
    const message = messageOf(last);
    return [
      {
        severity: "warning",
        subject,
        message:
          `${count} in the last ${durationText(spanMs)} of its log, ` + `most recently: ${message}`,
        sinceMs: Date.parse(first.time),
        remedy: OLD_CERTIFICATE.test(message) ? NEW_CERTIFICATE : "see its log",
        files: [run.file],
      },
    ];
  });
};

function keyOf({ time, msg }: LogLine): string {
  return `${time} ${msg}`;
}

const OLD_CERTIFICATE = / keeps old TLS material and will retry: /;
const NEW_CERTIFICATE =
  "the node keeps the old certificate until it restarts: fix the reported error before any " +
  "restart; a new certificate must cover all host names that clients and nodes use";
