// The common flow of planned commands: plan, --execute, progress, interruption and --json.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { OperationFailed, type OperationPlan } from "@odradek/operations/operation";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Failure } from "../failure.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { OperationDisplay } from "./operation_display.ts";
import { type OperationFlags, runPlanned } from "./run_operation.ts";

const test = suite("run operation");

const PLAN: OperationPlan = { steps: ["Move it"], warnings: [], obstacles: [] };

async function outcome(
  { keepsFailure = false, ...flags }: OperationFlags & { keepsFailure?: boolean },
  plan: OperationPlan,
  during: (terminal: MemoryTerminal) => void = () => undefined,
) {
  const terminal = new MemoryTerminal();
  let executions = 0;
  const error: unknown = await runPlanned(
    {},
    { flags, terminal },
    {
      keepsFailure,
      plan: () => Promise.resolve(plan),
      execute(_, { report, signal }) {
        executions++;
        report({ type: "step", message: "Moving" });
        during(terminal);
        signal.throwIfAborted();
        return Promise.resolve({ moved: 1 });
      },
    },
  ).catch((thrown: unknown) => thrown);
  return { executions, error, output: terminal.output, remarks: terminal.remarks };
}

test("a plan is executed only with --execute", async () => {
  const planned = await outcome({}, PLAN);
  const hint = "Nothing was changed. Add --execute to execute this plan.";
  assert.equal([planned.executions, planned.output], [0, `Plan:\n  1. Move it\n${hint}\n`]);
  const done = await outcome({ execute: true }, PLAN);
  assert.equal([done.executions, done.output], [1, "Plan:\n  1. Move it\nMoving\nDone.\n"]);
});

test("an empty or blocked plan is not executed", async () => {
  const empty = await outcome({ execute: true }, { ...PLAN, steps: [] });
  assert.equal([empty.executions, empty.error, empty.output], [0, undefined, "Nothing to do.\n"]);
  const blocked = await outcome({ execute: true }, { ...PLAN, obstacles: ["No space"] });
  assert.equal([blocked.executions, blocked.remarks], [0, ["Error: No space"]]);
  assert.instance(blocked.error, Failure);
});

test("--json prints one document, however the command ends", async () => {
  const flags = { execute: true, json: true };
  const done = await outcome(flags, PLAN);
  assert.equal(JSON.parse(done.output), { status: "done", plan: PLAN, result: { moved: 1 } });
  const failed = await outcome(flags, PLAN, () => {
    throw new OperationFailed("It broke");
  });
  assert.equal(JSON.parse(failed.output), { status: "failed", plan: PLAN, error: "It broke" });
  const interrupted = await outcome(flags, PLAN, (terminal) => terminal.interrupt());
  assert.equal(JSON.parse(interrupted.output), { status: "interrupted", plan: PLAN });
  assert.is((interrupted.error as Failure).exitCode, 130);
});

test("a command can keep a failure whose cleanup is interrupted", async () => {
  const statusOf = async (during: (terminal: MemoryTerminal) => void, keepsFailure: boolean) => {
    const { output } = await outcome({ execute: true, json: true, keepsFailure }, PLAN, during);
    return (JSON.parse(output) as { status: string }).status;
  };
  const fail = (terminal: MemoryTerminal): never => {
    terminal.interrupt();
    throw new OperationFailed("It broke");
  };
  assert.is(await statusOf(fail, true), "failed");
  assert.is(await statusOf(fail, false), "interrupted");
  assert.is(await statusOf((terminal) => terminal.interrupt(), true), "interrupted");
});

test("progress has the rate and the time left, and is logged rarely in a pipe", async () => {
  const clock = new SimulatedClock();
  const [seen, piped] = [new MemoryTerminal("", { seesStatus: true }), new MemoryTerminal()];
  const displays = [seen, piped].map((one) => new OperationDisplay(one, { isJson: false, clock }));
  for (let second = 0; second <= 12; second++) {
    const progress = { unit: "bytes", done: second << 20, total: 100 << 20 } as const;
    for (const display of displays) display.report({ type: "progress", ...progress });
    await clock.runUntil(clock.monotonic() + 1000);
  }
  assert.is(seen.statuses[0], "0 % of 100 MB");
  assert.is(seen.statuses.at(-1), "12 % of 100 MB, 1.0 MB/s, 1 min 28 s left");
  assert.equal(piped.notices, ["Progress: 10 % of 100 MB, 1.0 MB/s, 1 min 30 s left"]);
});

test("an activity is shown only while it takes long", async () => {
  const clock = new SimulatedClock();
  const [seen, piped] = [new MemoryTerminal("", { seesStatus: true }), new MemoryTerminal()];
  const displays = [seen, piped].map((one) => new OperationDisplay(one, { isJson: false, clock }));
  for (const display of displays) display.showActivity("planning");
  await clock.runUntil(999);
  assert.equal(seen.statuses, []);
  await clock.runUntil(12_500);
  assert.is(seen.statuses.at(-1), "planning, 12 s");
  for (const display of displays) display.clear();
  await clock.runUntil(60_000);
  assert.is(seen.statuses.at(-1), "");
  assert.equal(piped.notices, ["Progress: planning, 10 s"]);
});

test.run();
