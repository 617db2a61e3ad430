// Tests several registries on one log: races, lost responses, outages and compaction.

import { systemClock } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { type RunJob, runJobInline } from "../analysis/jobs.ts";
import { MemoryLog } from "../testing/memory_log.ts";
import { type ResponseBody, record, TestNode } from "../testing/test_node.ts";

const [A, B] = [record("A"), record("B")];

test("concurrent writers get distinct ids, which resolve on every node at once", async () => {
  const log = new MemoryLog();
  await using stack = new AsyncDisposableStack();
  const nodes = [1, 2, 3].map(() => stack.use(new TestNode(log)));
  const ids = await Promise.all(
    Array.from({ length: 30 }, async (_, i) => {
      const schema = record(`R${i}`);
      const id = await (nodes[i % 3] as TestNode).register(`s${i}`, schema);
      for (const node of nodes) assert.is((await node.ok(`GET /schemas/ids/${id}`)).schema, schema);
      return id;
    }),
  );
  assert.equal([new Set(ids).size, Math.max(...ids)], [30, 30]);
  const same = await Promise.all(nodes.map((node) => node.register("shared", A)));
  assert.equal([same, log.texts.length], [[31, 31, 31], 31]);
});

test("of two concurrent schemas that exclude each other, only one is registered", async () => {
  await using one = new TestNode();
  await using other = new TestNode(one.log);
  const route = "POST /subjects/a/versions";
  const both = [one.send(route, { schema: A }), other.send(route, { schema: B })];
  assert.equal((await Promise.all(both)).map(({ status }) => status).sort(), [200, 409]);
});

test("a write whose response was lost is reported once, as what it did", async () => {
  await using node = new TestNode();
  node.log.lostResponses = 3;
  assert.is(await node.register("a", A), 1);
  assert.equal(await node.ok("DELETE /subjects/a"), [1]);
  assert.equal(await node.ok("DELETE /subjects/a?permanent=true"), [1]);
  assert.is(node.log.lostResponses, 0);
});

test("without a leader, known schemas are served and nothing is reported missing", async () => {
  const clock = new SimulatedClock();
  await using node = new TestNode(new MemoryLog(clock), { clock });
  await clock.runFor(node.register("a", A));
  node.log.failure = "LEADER_NOT_AVAILABLE";
  await using unloaded = new TestNode(node.log, { clock });
  assert.is((await clock.runFor(node.ok("GET /schemas/ids/1"))).schema, A);
  assert.is((await clock.runFor(node.ok("GET /subjects/a/versions/latest"))).id, 1);
  assert.is(await clock.runFor(node.register("a", A)), 1);
  const responses = Promise.all([
    node.send("GET /schemas/ids/2"),
    node.send("GET /subjects/b/versions"),
    node.send("POST /subjects/b/versions", { schema: B }),
    unloaded.send("GET /subjects"),
  ]);
  for (const { text } of await clock.runFor(responses)) assert.match(text, '"error_code":50004');
  const waiting = node.register("b", B);
  node.log.failure = undefined;
  assert.is(await clock.runFor(waiting), 2);
});

test("a deadline that expires during a retry reports the cause of the outage", async () => {
  const clock = new SimulatedClock();
  await using node = new TestNode(new MemoryLog(clock), { clock });
  node.log.failure = "LEADER_NOT_AVAILABLE";
  const response = node.fails(50004, "GET /subjects");
  await clock.runUntil(14_000);
  node.log.latencyMs = 5000;
  await clock.runFor(response);
});

test("a node reloads a topic that was replaced, or that it has not read for long", async () => {
  let aheadMs = 0;
  const clock = { ...systemClock, now: () => systemClock.now() + aheadMs };
  await using node = new TestNode(new MemoryLog(), { clock });
  await node.register("a", A);
  node.log.copy(500);
  assert.is(await node.register("b", B), 2);
  node.log.produce({ keytype: "SCHEMA", subject: "a", version: 1, magic: 1 }, null);
  node.log.compact();
  aheadMs = 86_400_000;
  assert.equal(await node.ok("GET /subjects"), ["b"]);
});

test("a full registry rejects new versions until some are deleted permanently", async () => {
  await using node = new TestNode(new MemoryLog(), { sizeBytesMax: 1000 });
  for (const _ of [1, 2]) assert.is(await node.register("a", A), 1);
  assert.match(await node.fails(42209, "POST /subjects/b/versions", { schema: B }), "is full");
  await node.purge("a");
  assert.is(await node.register("b", B), 2);
});

test("a schema that keeps the parser busy delays no lookup and no other write", async () => {
  const stuck = Promise.withResolvers<never>();
  const reached = Promise.withResolvers<void>();
  const runJob: RunJob = (name, argument) => {
    if (!JSON.stringify(argument).includes("Slow")) return runJobInline(name, argument);
    reached.resolve();
    return stuck.promise;
  };
  await using node = new TestNode(new MemoryLog(), { runJob });
  await node.register("a", A);
  const slow = node.fails(50001, "POST /subjects/b/versions", { schema: record("Slow") });
  await reached.promise;
  assert.is(await node.register("a", A), 1);
  await node.ok("PUT /config", { compatibility: "FULL" });
  stuck.reject(new Error("it took too long"));
  assert.match(await slow, "Cannot process the schema: it took too long");
});

const [subject, upTo3] = [fc.constantFrom("a", "b", ":.c:a"), fc.integer({ min: 1, max: 3 })];
const deletion = fc
  .tuple(subject, fc.option(upTo3), fc.boolean())
  .map(
    ([name, v, hard]) => `DELETE /subjects/${name}${v ? `/versions/${v}` : ""}?permanent=${hard}`,
  );
const steps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.record({ subject, field: upTo3 }) },
    { weight: 6, arbitrary: deletion },
    { weight: 2, arbitrary: fc.record({ keepsTombstones: fc.boolean() }) },
  ),
  { minLength: 10, maxLength: 40 },
);

test("compaction and restarts change no state, and no id is ever reused", async () => {
  const property = fc.asyncProperty(steps, async (all) => {
    const given = new Map<string, string>();
    await using stack = new AsyncDisposableStack();
    let node = stack.use(new TestNode());
    for (const step of all) {
      if (typeof step === "string") await node.send(step);
      else if ("subject" in step) {
        const schema = record("R", `f${step.field}`);
        const id = `${step.subject.startsWith(":")} ${await node.register(step.subject, schema)}`;
        assert.is(given.get(id) ?? schema, schema);
        given.set(id, schema);
      } else {
        const before = await node.ok<ResponseBody[]>("GET /schemas?deleted=true");
        node.log.compact(step);
        node = stack.use(new TestNode(node.log));
        assert.equal(await node.ok("GET /schemas?deleted=true"), before);
      }
    }
  });
  await fc.assert(property, { numRuns: 40 });
});

test.run();
