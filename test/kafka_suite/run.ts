// Runs a batch in the layouts for which it has no result yet. It never retries by itself.

import { join } from "node:path";
import { reason } from "@odradek/base";
import type { RunResponse } from "./jvm.ts";
import type { JvmPool } from "./jvm_pool.ts";
import type { Build } from "./nodes.ts";
import type { Batch } from "./plan.ts";
import {
  type Attempt,
  type Layout,
  type Results,
  stopsOneRole,
  type TestResult,
} from "./results.ts";

/** The areas in which a test that declares both layouts runs in both. */
const BOTH_LAYOUTS = ["admin", "cluster", "tools", "authorization"];

export interface Run {
  readonly jvms: Pick<JvmPool, "run" | "isClosed">;
  readonly build: Omit<Build, "remove">;
  readonly results: Results;
  readonly logFolder: string;
  readonly isQuick: boolean;
  /** Whether to repeat an attempt of an earlier run. */
  shouldRepeat(attempt: Attempt): boolean;
  report(attempt: Attempt): void;
}

export async function runBatch(batch: Batch, run: Run): Promise<void> {
  for (const layout of ["combined", "dedicated"] as const) {
    const methods = batch.methods.filter((method) => {
      const name = `${batch.simpleName}#${method}`;
      const last = run.results.latest(name, layout);
      if (last !== undefined) return isWeaker(last, run) || run.shouldRepeat(last);
      return layout === "combined" || needsDedicated(batch, run.results.latest(name, "combined"));
    });
    if (methods.length > 0) await runInLayout({ ...batch, methods }, layout, run);
  }
}

function isWeaker({ omitsVariants, reusesProcesses }: Attempt, { isQuick, build }: Run): boolean {
  return (omitsVariants && !isQuick) || (reusesProcesses && !build.reusesProcesses);
}

export function needsDedicated({ area }: Batch, combined: Attempt | undefined): boolean {
  if (combined === undefined) return false;
  return (
    (combined.hasDedicatedLayout && BOTH_LAYOUTS.includes(area)) ||
    combined.tests.some(stopsOneRole)
  );
}

async function runInLayout(batch: Batch, layout: Layout, run: Run): Promise<void> {
  const { release, className, simpleName, methods } = batch;
  const { command, commit, reusesProcesses } = run.build;
  const logPrefix = join(run.logFolder, `${Date.now()}-${simpleName.replace("$", ".")}.`);
  const request = {
    className,
    methods,
    layout,
    isQuick: run.isQuick,
    reusesProcesses,
    command,
    logPrefix,
  };
  let response: Partial<RunResponse> = {};
  let problem = "JUnit reported no result";
  try {
    response = await run.jvms.run(release, request);
  } catch (error) {
    if (run.jvms.isClosed) throw error;
    problem = reason(error);
  }
  const { omitsVariants = false, hasDedicatedLayout = false } = response;
  for (const method of methods) {
    const tests = response.tests?.filter((test) => test.method === method) ?? [];
    if (tests.length === 0) tests.push(missingResult(method, problem));
    const name = `${simpleName}#${method}`;
    const attempt = {
      name,
      layout,
      commit,
      reusesProcesses,
      omitsVariants,
      hasDedicatedLayout,
      tests,
    };
    run.results.add(attempt);
    run.report(attempt);
  }
}

function missingResult(method: string, detail: string): TestResult {
  return {
    method,
    variant: "",
    outcome: "failed",
    detail,
    controllers: "",

    ms: 0,
    log: "",
  };
}
