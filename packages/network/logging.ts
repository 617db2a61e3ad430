// Logs: JSON lines where machines read them, text where people do. One logger for each thread;
// every line names the node and the thread. Most threads have nothing to say when a node starts:
// the library is loaded with the first line, or soon after the start. Whoever has something to say
// for the first time may be in a hurry: controllers whose leader has gone, say.

import { createRequire } from "node:module";
import { systemClock } from "@odradek/base";
import { onOneLine } from "@odradek/base/texts/one_line";
import type pino from "pino";
import { AuditLog, auditMessage } from "./audit/audit_log.ts";
import type { AuditTrail } from "./audit/event.ts";
import { RareLines } from "./bounds/rare_lines.ts";
import { Repeats } from "./bounds/repeats.ts";
import { LineQueue } from "./output/line_queue.ts";
import { type QueuedOutput, queuedOutput } from "./output/queued_output.ts";
import { KeptLog, type KeptLogState } from "./report/kept_log.ts";
import type { AccessLines } from "./security/access_log.ts";
import { LogOutput, putTo, STANDARD_ERROR, STANDARD_OUTPUT, tell } from "./log_output.ts";
import {
  ACCESS_LOGGER,
  AUDIT_LOGGER,
  LOG_LEVEL_NAMES,
  type LogLevelName,
  LogLevels,
  packageOf,
  REQUEST_LOGGER,
  type LogLevelsState,
} from "./log_levels.ts";

type LineLevel = "error" | "warn" | "info" | "debug" | "trace";

/** What the rest of the project knows of the logging library. */
export interface Logger extends Pick<pino.Logger, LineLevel> {
  /** Absent: requests are not logged. */
  readonly requests?: RequestLines;
  /** Absent: denials are not logged. */
  readonly access?: AccessLines;
  /** Absent: nothing is audited. */
  readonly audit?: AuditTrail;
}

/**
 * Logs a line for each request. Check that it is enabled before you build one: they are frequent.
 */
export interface RequestLines {
  readonly isOn: boolean;
  write(fields: object, text: string): void;
}

export type LogFormat = "json" | "text";

export interface LoggingOptions {
  readonly node: number;
  /** main, quorum, reactor-0 … */
  readonly thread: string;
  readonly format: LogFormat;
  /** The log levels; changes to this thread's level apply while it runs. */
  readonly levels: LogLevelsState;
  /** Where the last lines are kept. Absent: nowhere. */
  readonly kept?: KeptLogState;
  /** The memory of `queuedLogOutput`. Absent: the thread writes to the output itself. */
  readonly output?: SharedArrayBuffer | undefined;
  /** The memory of the audit file's `LineQueue`. Absent: there is no audit file. */
  readonly auditQueue?: SharedArrayBuffer | undefined;
  /** Whether lines of level info are kept even if they are not written. Default: false. */
  readonly keepsInfo?: boolean;
}

/** By then a node serves. */
const LOADED_MS = 2000;

export function createLogger(options: LoggingOptions): Logger {
  let level: LogLevelName = "info";
  let opened: pino.Logger | undefined;
  const muting = { isMuted: false };
  const all = (): LogLevelName =>
    options.keepsInfo === true && isWithin(level, "info") ? "info" : level;
  void new LogLevels(options.levels).follow(options.thread, (followed) => {
    level = followed;
    if (opened !== undefined) opened.level = levelOf(all());
  });
  systemClock.schedule(LOADED_MS, () => void (opened ??= open(options, all(), { muting })));
  const log = (name: LineLevel): pino.LogFn => (...line: Parameters<pino.LogFn>) => {
    if (!isWithin(name, all())) return;
    opened ??= open(options, all(), { muting });
    muting.isMuted = !isWithin(name, level);
    opened[name](...line);
    muting.isMuted = false;
  };
  const repeats = new Repeats(systemClock);
  let access: AccessLines | undefined;
  const audit = auditLog(options, (lost) => log("warn")({ lost }, lostText(lost)));
  /** What is wrong is often wrong for long. What has changed is told each time. */
  const logOnce = (name: "error" | "warn"): pino.LogFn => {
    const write = log(name);
    return (...line: Parameters<pino.LogFn>) => {
      const { fields, text } = partsOf(line);
      const again = (count: number): void =>
        write({ ...fields, repeats: count }, `${text} (${count} more times in the last 10 s)`);
      const err = fields["err"];
      const what = `${name} ${text} ${err instanceof Error ? err.message : ""}`;
      if (repeats.isNew(what, again)) write(...line);
    };
  };
  return {
    error: logOnce("error"),
    warn: logOnce("warn"),
    info: log("info"),
    debug: log("debug"),
    trace: log("trace"),
    requests: requestLines(options),
    audit,
    // Only nodes with an authorizer ask for them.
    get access() {
      return (access ??= accessLines(options, audit));
    },
  };
}

/**
 * Audit lines stay out of the kept log, since a report must not show configs that its user may not
 * describe. They bypass the library, so that the first change does not wait for it to load.
 */
function auditLog(options: LoggingOptions, resumed: (lost: number) => void): AuditTrail {
  const { node, thread, format, output: queue, auditQueue } = options;
  const file = auditQueue && new LineQueue(auditQueue);
  const time = (): string => new Date(systemClock.now()).toISOString();
  let output: LogOutput | LineQueue | undefined;
  let isOn = true;
  void new LogLevels(options.levels).follow(AUDIT_LOGGER, (level) => {
    isOn = isWithin("info", level);
  });
  return new AuditLog({
    clock: systemClock,
    writeFile:
      file && ((event) => file.write(`${JSON.stringify({ time: time(), node, ...event })}\n`)),
    writeLine(event) {
      if (!isOn) return;
      output ??= queue === undefined ? directOutput(options, resumed) : new LineQueue(queue);
      const head = { level: "info", time: time(), node, thread, logger: AUDIT_LOGGER };
      const msg = auditMessage(event, format === "text");
      const line = `${JSON.stringify({ ...head, ...event, msg })}\n`;
      output.write(format === "text" ? asText(line) : line);
    },
  });
}

/** Under a level of their own: whoever wants them wants little else. */
function requestLines(options: LoggingOptions): RequestLines {
  let opened: pino.Logger | undefined;
  const lines = {
    isOn: false,
    write(fields: object, text: string): void {
      opened ??= open(options, "debug", { logger: REQUEST_LOGGER });
      opened.debug(fields, text);
    },
  };
  void new LogLevels(options.levels).follow(REQUEST_LOGGER, (level) => {
    lines.isOn = level === "debug" || level === "trace";
  });
  return lines;
}

/**
 * Under a level of their own, since audit tools want them whatever else is logged. Of what clients
 * are denied a line is kept now and then.
 */
function accessLines(options: LoggingOptions, audit: AuditTrail): AccessLines {
  let level: LogLevelName = "info";
  let opened: pino.Logger | undefined;
  let kept: RareLines | undefined;
  const keep = (text: string): void => {
    const muting = { isMuted: true };
    kept ??= new RareLines(systemClock, open(options, "info", { logger: ACCESS_LOGGER, muting }));
    kept.write("denied", { level: "info", fields: {}, text });
  };
  const lines = {
    isDebugOn: false,
    audit,
    write(name: "info" | "debug", text: string): void {
      opened ??= open(options, level, { logger: ACCESS_LOGGER });
      opened[name](text);
      if (name === "info" && options.kept !== undefined) keep(text);
    },
  };
  void new LogLevels(options.levels).follow(ACCESS_LOGGER, (followed) => {
    level = followed;
    lines.isDebugOn = level === "debug" || level === "trace";
    if (opened !== undefined) opened.level = levelOf(level);
  });
  return lines;
}

function partsOf([first, text]: Parameters<pino.LogFn>) {
  if (typeof first === "string") return { fields: {}, text: first };
  return { fields: first as Readonly<Record<string, unknown>>, text: String(text) };
}

function open(
  { node, thread, format, kept, output: queue }: LoggingOptions,
  level: LogLevelName,
  { logger = packageOf(thread), muting }: {
    readonly logger?: string;
    /** Whether the line that is being made is only kept. Absent: none is kept. */
    readonly muting?: { readonly isMuted: boolean };
  },
): pino.Logger {
  const library = createRequire(import.meta.url)("pino") as typeof pino;
  const isText = format === "text";
  const resumed = (lost: number): void => opened.warn({ lost }, lostText(lost));
  const output = queue === undefined
    ? directOutput({ thread, format }, resumed)
    : new LineQueue(queue);
  // Clients cause as many lines about requests as they like, which would drive out all others.
  const keptLog = muting && kept && KeptLog.of(kept);
  const write = (line: string): void => {
    keptLog?.write(line);
    if (muting?.isMuted !== true) output.write(isText ? asText(line) : line);
  };
  const opened = library({
    level: levelOf(level),
    base: { node, thread, logger },
    serializers: { err: (error: unknown) => errorFields(error, library) },
    formatters: { level: (label: string) => ({ level: label }) },
    timestamp: library.stdTimeFunctions.isoTime,
  }, { write });
  return opened;
}

/** For pipes and sockets, whose writes do not block. */
function directOutput(
  { thread, format }: Pick<LoggingOptions, "thread" | "format">,
  resumed: (lost: number) => void,
): LogOutput {
  const output = new LogOutput({
    put: putTo(descriptorOf(format)),
    clock: systemClock,
    failed: (why) => tell(`odradek: ${thread} cannot write its log, but keeps running: ${why}`),
    resumed,
  });
  process.once("exit", () => output.end());
  return output;
}

/** Call it on the main thread. Returns undefined if threads can write without blocking. */
export function queuedLogOutput(node: number, format: LogFormat): QueuedOutput | undefined {
  return queuedOutput(descriptorOf(format), (lost) => {
    const time = new Date(systemClock.now()).toISOString();
    const fields = { node, thread: "main", logger: "root", lost, msg: lostText(lost) };
    const line = `${JSON.stringify({ level: "warn", time, ...fields })}\n`;
    return format === "text" ? asText(line) : line;
  });
}

function descriptorOf(format: LogFormat): number {
  return format === "text" ? STANDARD_ERROR : STANDARD_OUTPUT;
}

function lostText(lost: number): string {
  return `${lost} lines before this one could not be written`;
}

/** By the name that errors have themselves. */
function errorFields(error: unknown, { stdSerializers }: typeof pino): unknown {
  if (!(error instanceof Error)) return error;
  const { type: _, ...fields } = stdSerializers.err(error);
  return { name: error.name, ...fields };
}

/** Whether a logger of level `limit` has lines of `level`. */
function isWithin(level: LogLevelName, limit: LogLevelName): boolean {
  return LOG_LEVEL_NAMES.indexOf(level) <= LOG_LEVEL_NAMES.indexOf(limit);
}

function levelOf(level: LogLevelName): pino.LevelWithSilent {
  return level === "off" ? "silent" : level;
}

/** `2026-01-01T00:00:00.000Z warn reactor-0: …` */
function asText(line: string): string {
  const { time, level, thread, msg, err } = JSON.parse(line) as Record<string, unknown>;
  const stack = (err as { stack?: string } | undefined)?.stack;
  // Clients choose a part of many messages. What begins a line here is not theirs.
  const detail = level === "error" && stack !== undefined ? `\n${indented(stack)}` : "";
  return `${String(time)} ${String(level)} ${String(thread)}: ${onOneLine(String(msg))}${detail}\n`;
}

function indented(stack: string): string {
  return stack.replaceAll(/\n(?=\S)/g, "\n    ");
}
