// Every plan of the console, on four nodes: the cluster changes between the preview and its
// confirmation, a response is lost, and the user confirms twice more.
// Runs in test:full.

import { once } from "node:events";
import { request } from "node:http";
import { ROUTES } from "@odradek/console/server/routes/mod";
import type { PlanPreview } from "@odradek/console/server/routes/operations";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { eventually, until } from "../../harness/wait.ts";
import { startDemoCluster } from "../demo_cluster.ts";
import { ConsoleClient, consoleUrlOf, PASSWORDS } from "../secured.ts";
import { type PlanBench, type PlanRow, ROWS } from "./rows.ts";

const test = suite("confirming a plan");
const cleanup = new AsyncDisposableStack();
let bench: PlanBench;

test.before(async () => {
  const demo = cleanup.use(await startDemoCluster());
  const fourth = cleanup.adopt(await demo.addBroker(), (node) => node.kill());
  const signIn = (id: number) =>
    ConsoleClient.signedIn(consoleUrlOf(demo.nodes.outputOf(id)), "admin", PASSWORDS.admin);
  bench = { demo, fourth, cluster: demo.connect(), api: await signIn(1), other: await signIn(2) };
});
test.after(() => cleanup.disposeAsync());

/** Closes the connection when the response begins to arrive. */
async function loseResponse(name: string, input: unknown, more = {}): Promise<void> {
  const { url, cookie } = bench.api;
  const headers = { cookie, "content-type": "application/json", ...more };
  const sent = request(`${url}/api/${name}`, { method: "POST", headers, agent: false });
  await once(sent.end(JSON.stringify(input)), "response");
  sent.on("error", () => undefined).destroy();
}

async function preview(route: string, input: unknown): Promise<PlanPreview> {
  return await eventually(async () => {
    const { body } = await bench.api.post(route, input);
    assert.match(`${body}`, /"planId":"/);
    return JSON.parse(`${body}`);
  });
}

function endedTasks(): number {
  return bench.demo.nodes.outputOf(1).split('"Console task ').length - 1;
}

async function expectRejection({ planId: id }: PlanPreview, row: PlanRow<unknown>): Promise<void> {
  const before = await row.observe(bench);
  const { status, body } = await bench.api.post("tasks.start", { id });
  assert.is(status, 409, `${body}`);
  assert.match(`${body}`, "The cluster has changed since the preview");
  assert.match(`${body}`, row.rejection ?? "");
  assert.is((await bench.api.post("tasks.start", { id })).status, 409);
  assert.equal(await row.observe(bench), before);
}

async function expectOneRun(plan: PlanPreview, row: PlanRow<unknown>): Promise<void> {
  const { api } = bench;
  const [id, ended] = [plan.planId ?? "", endedTasks()];
  const confirm = () => api.call("tasks.start", { id });
  const [, ...repeats] = await Promise.all([
    loseResponse("tasks.start", { id }),
    confirm(),
    confirm(),
  ]);
  assert.equal(
    repeats.map((one) => one.id),
    [id, id],
  );
  const task = await api.execute(plan);
  assert.equal([task?.state, task?.message, (await confirm()).state], ["done", "Done", "done"]);
  assert.equal(await row.observe(bench), row.result);
  await until("the end is logged", () => endedTasks() > ended);
  assert.is(endedTasks(), ended + 1);
}

test("every route that previews a plan has a row", () => {
  // browser_test.ts confirms the assessed forms, whose plan stays in the browser.
  const planned = Object.keys(ROUTES).filter(
    (name) => /\.plan/.test(name) && name !== "changes.plan",
  );
  assert.equal(Object.keys(ROWS).sort(), planned.sort());
});

test("a produce whose response is lost writes one record", async () => {
  const { api } = bench;
  await api.call("topics.create", {
    topic: "once",
    partitions: 1,
    replicationFactor: 3,
    configs: [],
  });
  const record = { topic: "once", key: null, value: "x", headers: [] };
  const offsetWith = async (key: string, ageMs = 0) => {
    const headers = { "idempotency-key": key, "odradek-attempt-age-ms": `${ageMs}` };
    const { offset, message } = JSON.parse(
      `${(await api.post("records.produce", record, headers)).body}`,
    );
    return offset ?? message;
  };
  await loseResponse("records.produce", record, { "idempotency-key": "a" });
  assert.equal(await Promise.all([offsetWith("a", 5), offsetWith("a", 6)]), [0, 0]);
  assert.match(await offsetWith("before the start", 3_600_000), "may have run");
  assert.is(await offsetWith("b"), 1);
});

for (const [route, rows] of Object.entries<readonly PlanRow<unknown>[]>(ROWS)) {
  for (const row of rows) {
    test(`${route}: ${row.name}`, async () => {
      await row.arrange?.(bench);
      const first = await preview(route, row.input);
      if (row.warning) assert.match(first.warnings.join("\n"), row.warning);
      await row.change(bench);
      if (row.rejection === null) return await expectOneRun(first, row);
      await expectRejection(first, row);
      await row.repair?.(bench);
      await expectOneRun(await preview(route, row.input), row);
    });
  }
}

test.run();
