// The runs of a node, as its log and its directories tell of them.

import type { ReportContent } from "./content.ts";
import { parsed } from "./parsed.ts";

export interface LogLine {
  readonly time: string;
  readonly level: string;
  readonly msg: string;
  readonly err?: { readonly message?: string };
  readonly version?: string;
  /** The limit on clients that was met. */
  readonly bound?: string;
}

/** A run of a node, from its start to its end. */
export interface NodeRun {
  readonly file: string;
  readonly firstMs: number;
  readonly lastMs: number;
  /** killed: it had no time for a last word. */
  readonly end: "running" | "stopped" | "failed" | "killed";
  /** It had been told to stop. */
  readonly wasStopping: boolean;
  /** It has served: its log says so, unless it ran on a terminal. */
  readonly wasReady: boolean;
  /** Its last word, else its last error. */
  readonly lastError: LogLine | undefined;
  /** Lines of level error. */
  readonly errors: readonly LogLine[];
}

/**
 * What Kubernetes and Docker still have of the present runs, by `pod NAME` and `container NAME`.
 * Others than nodes have logs without JSON.
 */
export async function platformRuns(content: ReportContent): Promise<ReadonlyMap<string, NodeRun>> {
  const runs = new Map<string, NodeRun>();
  for (const file of content.names) {
    const [, folder, name] = /^(reports|docker)\/logs\/([^/]+)\.log$/.exec(file) ?? [];
    if (name === undefined) continue;
    const run = runOf(file, (await content.text(file)) ?? "", true);
    if (run !== undefined) runs.set(`${folder === "docker" ? "container" : "pod"} ${name}`, run);
  }
  return runs;
}

interface KeptDirectory {
  readonly cleanShutdown?: boolean;
  /** A process has it. */
  readonly isLocked?: boolean;
  readonly files?: readonly { readonly modifiedMs: number }[];
}

interface NodeFiles {
  readonly names: readonly string[];
  /** The node has told of itself. */
  readonly isLive: boolean;
}

/** The last two: what was before them is another story. */
export async function runsIn(
  content: ReportContent,
  { names, isLive }: NodeFiles,
): Promise<readonly NodeRun[]> {
  const runs: NodeRun[] = [];
  for (const kind of ["previous", "current"] as const) {
    const file = names.find((name) => name.endsWith(`/log/${kind}.log`));
    const text = file === undefined ? undefined : await content.text(file);
    const run = runOf(file ?? "", text ?? "", isLive && kind === "current");
    if (run !== undefined) runs.push(run);
  }
  const file = names.find((name) => name.endsWith("/storage/directories.json"));
  if (isLive || file === undefined) return runs;
  const directories = parsed<readonly KeptDirectory[]>(await content.text(file)) ?? [];
  return directories.length === 0 ? runs : judged(runs, { directories, file });
}

/** The directories know best how the last run ended. Of Kafka's nodes they are all there is. */
function judged(
  runs: readonly NodeRun[],
  { directories, file }: { readonly directories: readonly KeptDirectory[]; readonly file: string },
): readonly NodeRun[] {
  const lastMs = Math.max(
    ...directories.flatMap(({ files = [] }) => files.map(({ modifiedMs }) => modifiedMs)),
  );
  const last = runs.at(-1) ?? {
    file,
    firstMs: lastMs,
    lastMs,
    end: "killed",
    wasStopping: false,
    wasReady: false,
    lastError: undefined,
    errors: [],
  };
  const isRunning = directories.some(({ isLocked }) => isLocked === true);
  const isClean = directories.every(({ cleanShutdown }) => cleanShutdown === true);
  const end = isRunning ? "running" : isClean && last.end === "killed" ? "stopped" : last.end;
  return [...runs.slice(0, -1), { ...last, end }];
}

/** Undefined: there is no line in it. */
export function runOf(file: string, text: string, isRunning: boolean): NodeRun | undefined {
  const lines = text
    .split("\n")
    .map((line) => parsed<LogLine>(line))
    .filter((line) => line !== undefined);
  const [first, last] = [lines[0], lines.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  const lastWord = lines.findLast(({ level }) => level === "fatal");
  const errors = lines.filter(({ level }) => level === "error");
  const isStopped = last.msg === "The node has stopped";
  const end =
    lastWord !== undefined ? "failed" : isRunning ? "running" : isStopped ? "stopped" : "killed";
  const lastError = lastWord ?? errors.at(-1);
  const [firstMs, lastMs] = [Date.parse(first.time), Date.parse(last.time)];
  const wasStopping = lines.some(({ msg }) => / stops: it received /.test(msg));
  const wasReady = lines.some(({ msg }) => / ready in \d+ ms on /.test(msg));
  return { file, firstMs, lastMs, end, wasStopping, wasReady, lastError, errors };
}
