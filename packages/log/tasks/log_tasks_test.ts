// What cancels the tasks of a log, and what waits for them.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LogTasks, TaskCancelled, type TaskKind } from "./log_tasks.ts";

const test = suite("log/tasks");

const turn = () => new Promise((resolve) => setImmediate(resolve));

/** A task that ends only when the test lets it. */
function start(tasks: LogTasks, kind: TaskKind, caller?: AbortSignal) {
  const { promise, resolve: end } = Promise.withResolvers<void>();
  const state: { signal?: AbortSignal } = {};
  const work = async (signal: AbortSignal) => {
    state.signal = signal;
    await promise;
    signal.throwIfAborted();
  };
  const outcome = tasks.run(kind, work, caller).then(
    () => "done",
    (error) => (error instanceof TaskCancelled ? "cancelled" : error),
  );
  return { state, end, outcome };
}

test("interrupt waits for the cancelled tasks, and admits none during the change", async () => {
  const tasks = new LogTasks();
  const [compaction, move] = [start(tasks, "compaction"), start(tasks, "move")];
  let during: unknown;
  const change = tasks.interrupt("of a test", async () => {
    during = await start(tasks, "verification").outcome;
  });
  await turn();
  assert.equal([compaction.state.signal?.aborted, move.state.signal?.aborted], [true, false]);
  assert.is(during, undefined);
  compaction.end();
  await change;
  assert.equal([await compaction.outcome, during], ["cancelled", "cancelled"]);
  assert.ok(start(tasks, "verification").state.signal);
});

test("rewrites run one at a time, also if one is cancelled while it waits", async () => {
  const tasks = new LogTasks();
  const caller = new AbortController();
  const first = start(tasks, "compaction");
  const second = start(tasks, "reindexing", caller.signal);
  const third = start(tasks, "reindexing");
  caller.abort();
  await turn();
  assert.is(third.state.signal, undefined);
  first.end();
  third.end();
  assert.equal([await second.outcome, await third.outcome], ["cancelled", "done"]);
  assert.equal([second.state.signal, tasks.isIdle], [undefined, true]);
});

test("close waits for every task, and rejects later ones", async () => {
  const tasks = new LogTasks();
  const roll = start(tasks, "roll");
  const closed = tasks.close().then(() => "closed");
  assert.is(await Promise.race([closed, turn()]), undefined);
  roll.end();
  await closed;
  assert.is(await start(tasks, "roll").outcome, "cancelled");
});

test.run();
