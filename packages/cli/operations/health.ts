// Applies the health rules to a running cluster, for `health --cluster` and `doctor`.

import type { ReportFacts } from "@odradek/operations/diagnosis/facts/facts";
import { collectFacts } from "@odradek/operations/diagnosis/live";
import { ANSWER_MS_MAX } from "@odradek/operations/doctor/way";
import type { HealthRule } from "@odradek/operations/health/rule";
import { findingsOf, HEALTH_RULES, rulesOf } from "@odradek/operations/health/rules";
import { type Command, InvalidArgumentError } from "commander";
import { Failure } from "../failure.ts";
import { connection } from "../flags/connection.ts";
import type { Terminal } from "../terminal.ts";
import { withActivity } from "./operation_display.ts";

export interface RuleFlags {
  readonly deep?: boolean;
  /** Codes of rules whose findings are printed, but do not affect the exit status. */
  readonly ignore?: readonly string[];
  readonly topic?: string;
  readonly json?: boolean;
}

export function addRuleFlags(program: Command): void {
  program.option("--deep", "also check logs, groups and clients; takes ten seconds");
  program.option(
    "--ignore <rule,…>",
    "print the findings of these rules, but do not fail",
    parseCodes,
  );
}

function parseCodes(text: string, earlier: readonly string[] = []): string[] {
  const codes = text.split(",").map((code) => code.trim());
  const known = HEALTH_RULES.map(({ code }) => code);
  const wrong = codes.find((code) => !known.includes(code));
  if (wrong === undefined) return [...earlier, ...codes];
  throw new InvalidArgumentError(`Unknown rule "${wrong}": see docs/reference/health_rules.md`);
}

export async function readHealth(
  flags: RuleFlags,
  terminal: Terminal,
): Promise<{ readonly facts: ReportFacts; readonly rules: readonly HealthRule[] }> {
  const timeouts = { requestTimeoutMs: ANSWER_MS_MAX, callTimeoutMs: 2 * ANSWER_MS_MAX };
  const { cluster, servers } = await connection(
    { ...flags },
    { terminal, ...timeouts, isQuiet: true },
  );
  await using _ = cluster;
  const facts = await withActivity(terminal, "checking the cluster", () =>
    collectFacts(cluster, { servers, topic: flags.topic, isDeep: flags.deep }),
  );
  return { facts, rules: flags.deep ? rulesOf("state", "deep") : rulesOf("state") };
}

/** Throws Failure if a finding is an error, or something could not be checked. */
export async function checkCluster(
  flags: RuleFlags & { readonly allowUnknown?: boolean },
  terminal: Terminal,
): Promise<void> {
  const { facts, rules } = await readHealth(flags, terminal);
  const findings = findingsOf(facts, rules);
  const failures = findings
    .filter(
      ({ severity }) => severity === "error" || (severity === "unknown" && !flags.allowUnknown),
    )
    .filter(({ code }) => !flags.ignore?.includes(code));
  if (flags.json === true) {
    const listed = findings.map(({ files: _files, nodes: _nodes, ...finding }) => finding);
    terminal.print(JSON.stringify({ findings: listed }));
  } else {
    if (findings.length === 0) terminal.print("No problems found.");
    for (const { severity, code, subject, message, remedy } of findings) {
      const head = terminal.paint(severity === "error" ? "bad" : "warning", `${severity} ${code}`);
      terminal.print(`${head}: ${subject}: ${message}`);
      if (remedy !== "") terminal.print(`  ${remedy}`);
    }
  }
  const codes = new Set(failures.map(({ code }) => code));
  if (codes.size > 0) throw new Failure(`Failed health rules: ${[...codes].join(", ")}`);
}
