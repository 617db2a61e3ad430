// Shows a report: first what is wrong, since when and what to do, then where to look further.

import { shellWord } from "@odradek/base/texts/shell_word";
import { reachedOf } from "@odradek/operations/doctor/way";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import { type OpenedReport, openReport, type ReportContent } from "./content.ts";
import { type ReportFacts, readFacts } from "@odradek/operations/diagnosis/facts/facts";
import { type Finding, reportJson } from "@odradek/operations/health/finding";
import { findingsOf } from "@odradek/operations/health/rules";
import { durationText } from "@odradek/operations/texts";
import { MANIFEST, type ManifestFile } from "@odradek/operations/diagnosis/facts/manifest";

export interface ShowFlags {
  /** One to print instead. */
  readonly file?: string;
  readonly json?: boolean;
}

export async function showReport(
  path: string,
  flags: ShowFlags,
  terminal: Terminal,
): Promise<void> {
  const content = await openReport(path);
  if (flags.file !== undefined) return await printFile(content, flags.file, terminal);
  const { facts, findings } = await diagnose(content, path);
  const missing = missingIn(facts);
  if (flags.json === true) {
    const { createdMs, odradek, servers } = facts.manifest;
    const about = { createdMs, odradek, servers, clusterId: clusterIdOf(facts) ?? null };
    return terminal.print(
      JSON.stringify({
        ...about,
        findings: findings.map(reportJson),
        missing,
        files: content.names,
      }),
    );
  }
  terminal.print(headOf(facts));
  terminal.print("");
  if (findings.length === 0) {
    terminal.print(
      missing.length === 0 ? "No problems found." : "No problems found in the collected data.",
    );
  }
  for (const finding of findings) printFinding(finding, facts, terminal);
  if (missing.length > 0) {
    if (findings.length === 0) terminal.print("");
    terminal.print(terminal.paint("title", "Missing from the report:"));
    for (const { files, error } of missing) terminal.print(`  ${files.join(", ")}: ${error}`);
    terminal.print("");
  } else if (findings.length === 0) terminal.print("");
  printWays(path, content, terminal);
}

/** A file that was not read completely counts as one that was not collected completely. */
async function diagnose(
  content: OpenedReport,
  path: string,
): Promise<{ facts: ReportFacts; findings: Finding[] }> {
  try {
    const read = await readFacts(content);
    const unread = Array.from(content.incomplete, ([file, error]) => {
      return { file, error, source: path, bytes: 0, tookMs: 0 };
    });
    const files = [...read.manifest.files, ...unread];
    const facts = { ...read, manifest: { ...read.manifest, files } };
    return { facts, findings: findingsOf(facts) };
  } catch (cause) {
    // The files are parsed without a schema.
    if (!(cause instanceof TypeError)) throw cause;
    const excess = content.incomplete.get(MANIFEST);
    const problem = excess
      ? `${MANIFEST} is ${excess}`
      : `a file has unexpected content (${cause.message}); --file prints a file as it is`;
    throw new Failure(`Cannot check ${path}: ${problem}`, { cause });
  }
}

async function printFile(content: OpenedReport, name: string, terminal: Terminal): Promise<void> {
  if (content.names.includes(name)) {
    for await (const chunk of content.read(name)) {
      terminal.write(chunk);
      await terminal.flush();
    }
    return;
  }
  const near = content.names.filter((one) => one.includes(name));
  const known = near.length === 0 ? content.names.map((one) => one.replace(/[^/]*$/, "")) : near;
  const some = [...new Set(known)].filter((one) => one !== "").slice(0, 20);
  throw new Failure(`The report has no file ${name}; its files include ${some.join(" ")}`);
}

function clusterIdOf({ way }: ReportFacts): string | undefined {
  return reachedOf(way?.bootstraps ?? [])?.told?.clusterId;
}

function headOf(facts: ReportFacts): string {
  const { createdMs, tookMs } = facts.manifest;
  const id = clusterIdOf(facts);
  const nodes = facts.way?.nodes.length ?? 0;
  const brokers = `${nodes} ${nodes === 1 ? "broker" : "brokers"}`;
  const what = id === undefined ? "Report" : `Report of cluster ${id} with ${brokers}`;
  return `${what}, created at ${timeText(createdMs)} in ${durationText(tookMs)}`;
}

/** `2026-12-23 04:05:06 UTC` */
function timeText(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}

function printFinding(finding: Finding, facts: ReportFacts, terminal: Terminal): void {
  const { severity, subject, fault, sinceMs, remedy, files } = reportJson(finding);
  const look = severity === "error" ? "bad" : "warning";
  terminal.print(`${terminal.paint(look, severity)}: ${subject}: ${fault}`);
  if (sinceMs !== null) {
    const before = durationText(facts.manifest.createdMs - sinceMs);
    terminal.print(`  since ${timeText(sinceMs)}, ${before} before the report`);
  }
  terminal.print(`  ${remedy}`);
  if (files.length > 0) terminal.print(`  see ${files.slice(0, 4).join(", ")}`);
  terminal.print("");
}

interface Missing {
  readonly error: string;
  readonly files: readonly string[];
}

/** By reason: an unresponsive node is missing in many places. */
function missingIn({ manifest }: ReportFacts): Missing[] {
  const failed = manifest.files.filter(({ error }) => error !== null);
  return [...Map.groupBy(failed, ({ error }: ManifestFile) => error ?? "")].map(
    ([error, some]) => ({
      error,
      files: [...new Set(some.map(({ file }) => file))],
    }),
  );
}

const FOLDERS: readonly (readonly [folder: string, what: string])[] = [
  ["cluster/", "nodes, the quorum, supported API versions"],
  ["config/", "broker and topic configs with their sources, quotas, ACLs"],
  ["topics/", "leaders and replicas of partitions, offsets, log directories"],
  ["features/", "backups, incomplete restores, mirrors, unreadable state, old controllers"],
  ["groups/", "groups with members and offsets, transactions"],
  ["metrics/", "two metrics samples per node"],
  ["nodes/", "per node: log, threads, machine, directories, metadata"],
  ["docker/", "containers, their logs, the compose file"],
  ["reports/", "Kubernetes resources, events and logs"],
];

function printWays(path: string, { names }: ReportContent, terminal: Terminal): void {
  terminal.print(terminal.paint("title", "For details:"));
  const logs = [/^nodes\/.*\/current\.log$/, /^(reports|docker)\/logs\/.*\.log$/];
  const [example = MANIFEST] = logs.flatMap((log) => names.find((name) => log.test(name)) ?? []);
  terminal.print(`  odradek report show ${shellWord(path)} --file ${shellWord(example)}`);
  for (const [folder, what] of FOLDERS) {
    const count = names.filter((name) => name.startsWith(folder)).length;
    const files = count === 1 ? "1 file" : `${count} files`;
    if (count > 0) terminal.print(`  ${folder.padEnd(9)} ${what} (${files})`);
  }
}
