// The flow of every command that changes a cluster by a plan: print the plan, act only with
// --execute, show progress, stop on Ctrl-C, and print one document with --json.

import { Fault, unlessAborted } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";
import { clusterLabel, readClusterName } from "@odradek/operations/assessment/cluster_name";
import type { OperationContext, OperationPlan } from "@odradek/operations/operation";
import { Unsupported } from "@odradek/protocol/schema/codec";
import type { Command } from "commander";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { printJson } from "../json_output.ts";
import type { Terminal } from "../terminal.ts";
import { OperationDisplay } from "./operation_display.ts";

export interface OperationFlags {
  readonly execute?: boolean | undefined;
  readonly json?: boolean | undefined;
}

/** `Context` is what the two phases work with: a cluster, unless the command is offline. */
export interface PlannedCommand<Plan extends OperationPlan, Context = OperationContext> {
  /** Must not change anything. */
  plan(context: Context): Promise<Plan>;
  /** Prints what precedes the list of steps, such as a table. Not called with --json. */
  printDetails?(plan: Plan, terminal: Terminal): void;
  /** Returns the `result` of the JSON document. */
  execute(plan: Plan, context: Context): Promise<unknown>;
  /** How to continue after an interruption. Default: run the same command again. */
  readonly resumeHint?: string | (() => string);
  /** Whether a failure is still reported if Ctrl-C interrupts the cleanup that follows it. */
  readonly keepsFailure?: boolean;
}

export interface OperationRun {
  readonly flags: OperationFlags;
  readonly terminal: Terminal;
}

type Status = "planned" | "unchanged" | "blocked" | "done" | "interrupted" | "failed";

/** The exit status of a process that SIGINT ended. */
export const INTERRUPTED = 130;
const RESUME = "Run the same command again to resume.";

export function addPlanFlags(command: Command): Command {
  return command
    .option("--execute", "execute the plan (default: only print it)")
    .option("--json", "output as JSON");
}

export function addOperationFlags(command: Command): Command {
  addConnectionFlags(command);
  return addPlanFlags(command);
}

/** Connects by the flags of `addOperationFlags`. Throws Failure unless the command succeeds. */
export async function runOperation<Plan extends OperationPlan>(
  flags: OperationFlags,
  terminal: Terminal,
  command: PlannedCommand<Plan>,
): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  await executeOperation(cluster, { flags, terminal }, command);
}

/** Like `runOperation`, for a cluster that the caller has opened. */
export function executeOperation<Plan extends OperationPlan>(
  cluster: Cluster,
  run: OperationRun,
  command: PlannedCommand<Plan>,
): Promise<void> {
  const plan = async (context: OperationContext): Promise<Plan> => {
    const made = await command.plan(context);
    if (made.steps.length === 0 || !made.clusterId) return made;
    return { ...made, clusterName: await unlessAborted(readClusterName(cluster), context.signal) };
  };
  return runPlanned({ cluster }, run, { ...command, plan });
}

/** Like `runOperation`, with `base` in place of a cluster. */
export async function runPlanned<Plan extends OperationPlan, Base extends object>(
  base: Base,
  { flags, terminal }: OperationRun,
  command: PlannedCommand<Plan, Base & Omit<OperationContext, "cluster">>,
): Promise<void> {
  const isJson = flags.json === true;
  const signal = terminal.interruption();
  using display = new OperationDisplay(terminal, { isJson });
  const context = { ...base, signal, report: display.report, showActivity: display.showActivity };
  let plan: Plan | null = null;
  const finish = async (status: Status, fields: object = {}): Promise<void> => {
    display.clear();
    if (isJson) await printJson(terminal, { status, plan, ...fields });
  };
  try {
    plan = await command.plan(context);
    display.clear();
    const hasSteps = plan.steps.length > 0;
    if (!isJson && hasSteps && plan.clusterId) {
      terminal.print(`Cluster: ${clusterLabel(plan.clusterId, plan.clusterName)}`);
    }
    if (!isJson) command.printDetails?.(plan, terminal);
    const status = showPlan(plan, { flags, terminal });
    if (status === undefined) {
      const result = await command.execute(plan, context);
      await finish("done", { result });
      if (!isJson) terminal.print("Done.");
    } else await finish(status);
  } catch (error) {
    const isKept = command.keepsFailure === true && plan !== null && error !== signal.reason;
    if (signal.aborted && !isKept) {
      const { resumeHint = RESUME } = command;
      const hint = typeof resumeHint === "string" ? resumeHint : resumeHint();
      await finish("interrupted");
      throw new Failure(`Interrupted. ${hint}`, { exitCode: INTERRUPTED });
    }
    const isExpected = [Fault, BrokerRefused, Failure, Unsupported].some(
      (type) => error instanceof type,
    );
    if (isExpected) await finish("failed", { error: failureText(error) });
    throw error;
  }
  if (plan.obstacles.length > 0) throw new Failure("Nothing was changed.");
}

/** Returns the final status, or undefined if the plan is to be executed. */
function showPlan(plan: OperationPlan, { flags, terminal }: OperationRun): Status | undefined {
  const print = (line: string): void => {
    if (flags.json !== true) terminal.print(line);
  };
  if (plan.steps.length > 0) print(terminal.paint("title", "Plan:"));
  for (const [i, step] of plan.steps.entries()) print(`  ${i + 1}. ${step}`);
  for (const warning of plan.warnings) terminal.remark(`Warning: ${warning}`, "warning");
  for (const obstacle of plan.obstacles) terminal.remark(`Error: ${obstacle}`, "bad");
  if (plan.obstacles.length > 0) return "blocked";
  if (plan.steps.length === 0) {
    print("Nothing to do.");
    return "unchanged";
  }
  if (flags.execute === true) return undefined;
  print("Nothing was changed. Add --execute to execute this plan.");
  return "planned";
}
