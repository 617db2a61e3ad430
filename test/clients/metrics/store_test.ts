// The store of client metrics: its text, its limits and its expiry, also for corrupt pushes.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { MetricsPush, PushSender } from "@odradek/broker/features/telemetry/receiver";
import { ClientMetricsStore } from "@odradek/node/client_metrics/store";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { encodeMetrics, type TestMetric } from "../../harness/client_metrics.ts";

const test = suite("client metrics store");
const SENDER = { instanceId: "i", clientId: "c", principal: "User:a", host: "h", software: "" };
const OWN = 'principal="User:a",client_id="c",client_instance_id="i"';
const ONE = [{ name: "a", value: 1 }];

function storeOf(bytesMax = 32 << 20, cpuMs = () => 0) {
  const [clock, warnings] = [new SimulatedClock(), [] as string[]];
  const warn = (_: object, line: string): void => void warnings.push(line);
  const logger = { warn, info: warn, debug: warn };
  const store = new ClientMetricsStore({ bytesMax, clock, logger, cpuMs });
  const text = (): string => {
    const page = store.scrape();
    page.release();
    return Buffer.concat(page.text).toString();
  };
  const lines = (): string[] =>
    text()
      .split("\n")
      .filter((line) => /^[^#]/.test(line));
  return { store, clock, warnings, text, lines };
}

function pushOf(metrics: TestMetric[] | Uint8Array, sender: Partial<PushSender> = {}): MetricsPush {
  const payload = new Uint8Array(Array.isArray(metrics) ? encodeMetrics(metrics) : metrics).buffer;
  const full = { ...SENDER, intervalMs: 30_000, ...sender };
  return { sender: full, prefixes: [""], isTerminating: false, payload };
}

function many(length: number): TestMetric[] {
  return Array.from({ length }, (_, value) => ({ name: `m${value}`, value }));
}

test("a push replaces the previous one, but not that of another principal", () => {
  const { store, lines } = storeOf();
  store.receive(pushOf(many(3)));
  store.receive(
    pushOf([{ name: "b.total", value: 7, isCounter: true, labels: { "node.id": "1" } }]),
  );
  store.receive(pushOf([], { principal: "User:b" }));
  assert.equal(lines(), [`odradek_client_metric_total{name="b.total",node_id="1",${OWN}} 7`]);
});

test("names stay text, and labels cannot replace those of the broker", () => {
  const { store, lines } = storeOf();
  const name = 'x"} 1\nup{a="\\n\u2028';
  store.receive(pushOf([{ name, value: -0.5, labels: { principal: name, __name__: "up" } }]));
  assert.is(lines().length, 1);
  const labels = { exported___name__: "up", exported_principal: name };
  assert.equal(store.clients("i")[0]?.metrics, [{ name, type: "gauge", labels, value: -0.5 }]);
});

test("duplicate, long and unsubscribed series are dropped, counted and logged", () => {
  const { store, lines, warnings } = storeOf();
  const push = pushOf([
    { name: "a", value: 1, labels: { x: "1", y: "2" } },
    { name: "a", value: 2, labels: { Y: "2", x: "1", z: "" } },
    { name: "a".repeat(257), value: 3 },
    { name: "b", value: 4 },
    { name: "a.avg", value: Number.NaN },
  ]);
  store.receive({ ...push, prefixes: ["a"] });
  assert.equal(lines(), [`odradek_client_metric{name="a",x="1",y="2",${OWN}} 1`]);
  assert.is(store.families().at(-1)?.samples[0]?.value, 3);
  assert.match(warnings.join(), /client "c" at h are incomplete: 3 series/);
});

test("replaced lines are freed at once, unless a scrape is sending them", () => {
  const { store } = storeOf();
  store.receive(pushOf(ONE));
  const sending = store.scrape();
  store.receive(pushOf(ONE));
  assert.match(Buffer.concat(sending.text).toString(), `{name="a",${OWN}} 1`);
  const sent = store.scrape();
  for (const page of [sending, sent]) page.release();
  store.receive(pushOf(ONE));
  assert.is(sent.text[1]?.length, 0);
});

test("expensive pushes throttle their own source first, until the next second", async () => {
  let usedMs = 0;
  const { store, clock } = storeOf(undefined, () => (usedMs += 100));
  const isAccepted = (host: string): boolean => store.receive(pushOf(ONE, { host })) === "NONE";
  assert.equal([..."aabcd"].map(isAccepted), [true, false, true, true, false]);
  await clock.runUntil(1000);
  assert.ok(isAccepted("a"));
});

test("an instance has at most 2,000 series", () => {
  const { store } = storeOf();
  store.receive(pushOf(many(2100)));
  const { seriesCount, droppedCount } = store.clients("")[0] ?? {};
  assert.equal([seriesCount, droppedCount], [2000, 100]);
});

test("one source gets a sixteenth of the limit, and all together the limit", () => {
  const { store, text } = storeOf(160_000);
  for (let i = 0; i < 20; i++) store.receive(pushOf(many(50), { instanceId: `${i}` }));
  assert.ok(text().length <= 10_000 && store.clients("").length === 2);
  store.receive(pushOf(many(50), { host: "other" }));
  assert.is(store.clients("i")[0]?.seriesCount, 50);
  for (let i = 20; i < 60; i++)
    store.receive(pushOf(many(50), { instanceId: `${i}`, host: `${i}` }));
  assert.ok(text().length > 80_000 && text().length <= 160_000);
});

test("values expire after three intervals, or a minute after the terminating push", async () => {
  const { store, clock } = storeOf();
  store.receive(pushOf(ONE));
  store.receive({ ...pushOf(ONE, { instanceId: "closed" }), isTerminating: true });
  assert.is(store.receive(pushOf(ONE, { instanceId: "closed" })), "INVALID_REQUEST");
  const counts: number[] = [];
  for (const ms of [59_000, 66_000, 89_000, 96_000]) {
    await clock.runUntil(ms);
    counts.push(store.clients("").length);
  }
  assert.equal(counts, [2, 1, 1, 0]);
  assert.is(store.families()[1]?.samples[0]?.value, 0);
});

test("a corrupt push is rejected, or gives well-formed lines", () => {
  const { store, lines } = storeOf();
  const random = seededRandom(1);
  const valid = encodeMetrics([
    ...ONE,
    { name: "b", value: 2, isCounter: true, labels: { k: "v" } },
  ]);
  const results = new Set<string>();
  for (let i = 0; i < 2000; i++) {
    results.add(store.receive(pushOf(valid.with(random.below(valid.length), random.below(256)))));
    for (const line of lines())
      assert.match(line, /^\w+\{([a-z]\w*="([^"\\]|\\["\\n])*",?)+\} [-+.\de]+$/);
  }
  assert.equal([...results].sort(), ["INVALID_RECORD", "NONE"]);
});

test.run();
