// What logs say again and again about what is wrong: those that nodes keep themselves, and those
// that Kubernetes has of pods, and Docker of containers. What never became a node has only those.

import type { ReportContent } from "./content.ts";
import { parsed } from "./parsed.ts";
import type { LogLine } from "./runs.ts";

/** Its number is the first group. */
export const LOST_VOTER = /^Node (\d+) has a different directory id than/;

/** Captures the client's host, the user as JSON if any, and the reason. */
export const REFUSED_LOGIN = new RegExp(
  String.raw`^Connection from (\S+) on \S+: failed (?:re)?authentication: ` +
    String.raw`(?:user ("(?:[^"\\]|\\.)*"): )?(.*)$`,
  "s",
);

/** Its groups: principal, operation, host, type and name of the resource. */
export const DENIED = new RegExp(
  "^Principal = (.+?) is Denied operation = (\\w+) from host = (\\S+) " +
    "on resource = (\\w+):LITERAL:(.*) for request = ",
);

/** Limits that keep clients from their work, by the keys that set them. */
const BOUNDS = [
  "max.connections",
  "max.connections.per.ip",
  "max.connection.creation.rate",
  "connection_creation_rate",
  "socket.request.max.bytes",
  "queued.max.request.bytes",
  "group.max.size",
  "group.consumer.max.size",
  "group.share.max.size",
  "group.streams.max.size",
  "odradek.producer.states.max",
  "odradek.transactional.ids.max",
];

export interface LoggedLine {
  readonly file: string;
  readonly timeMs: number;
  readonly msg: string;
  /** With those like it that the node left out before it. */
  readonly count: number;
  /** The limit on clients that was met. */
  readonly bound?: string;
}

export const TRUNCATED = /^Replica (\S+) was truncated to offset \d+, below its high watermark/;
export const STARTED_INCOMPLETE = /^Replica (\S+) starts (?:empty|shortened): /;
export const WITHHELD = /^Replica (\S+) is (no longer )?withheld/;
/** The second group matches in the line about a repair. */
export const CORRUPT = new RegExp(
  String.raw`^(?:Fetches|Segment ".*"|Repaired segment ".*") of (\S+?)` +
    "(?: fail with CORRUPT_MESSAGE| is damaged|(:) )",
);
/** Captures the path of the segment that a line of the scrubber is about. */
export const SCRUBBED_SEGMENT = /^(?:Segment|Repaired segment) "(.*)" of /;

const REPLICAS = [TRUNCATED, STARTED_INCOMPLETE, WITHHELD, CORRUPT];
const KEPT = [LOST_VOTER, REFUSED_LOGIN, DENIED, ...REPLICAS];
const LOGS = /^(nodes\/.*\/log\/current\.log|(reports|docker)\/logs\/.*\.log)$/;
const LEFT_OUT = / \(and (\d+) more since the last such line\)$/;

/** The oldest first. A line that is in both kinds of logs comes once. */
export async function loggedLines(content: ReportContent): Promise<readonly LoggedLine[]> {
  const found = new Map<string, LoggedLine>();
  for (const file of content.names.filter((name) => LOGS.test(name)).sort()) {
    for (const text of ((await content.text(file)) ?? "").split("\n")) {
      const line = parsed<LogLine>(text);
      if (typeof line?.msg !== "string") continue;
      const bound = BOUNDS.find((one) => one === line.bound);
      if (bound === undefined && !KEPT.some((one) => one.test(line.msg))) continue;
      const [, leftOut = 0] = LEFT_OUT.exec(line.msg) ?? [];
      const msg = line.msg.replace(LEFT_OUT, "");
      const count = 1 + Number(leftOut);
      const told = { file, timeMs: Date.parse(line.time), msg, count, ...(bound && { bound }) };
      const key = `${line.time} ${line.msg}`;
      if (!found.has(key)) found.set(key, told);
    }
  }
  return [...found.values()].sort((a, b) => a.timeMs - b.timeMs);
}
