// An application with every kind of state. A release runs round 1, and this version round 2. It
// imports only public packages, so that it runs in any checkout, and prints its results as JSON.

import { setTimeout as sleep } from "node:timers/promises";
import { connect, json, topic } from "@odradek/client";
import {
  aggregate,
  type KeyedState,
  localTable,
  session,
  sliding,
  store,
  streams,
  timer,
  topology,
  tumbling,
  type Windowing,
} from "@odradek/streams";

const { address, stateDirectory, round } = JSON.parse(process.env["APPLICATION"] ?? "");
const value = json<number>();
const prices = topic("prices", { value });
const orders = topic("orders", { value });
const payments = topic("payments", { value });
/** Round 2 pays an order of round 1, and then advances the time beyond all windows and timers. */
const ROUNDS = [
  [
    [prices, "tea", 300, 500],
    [orders, "tea", 1, 1000],
    [orders, "tea", 2, 2000],
    [orders, "jäm", 5, 3000],
    [orders, "round", 1, 4000],
  ],
  [
    [payments, "jäm", 50, 5000],
    [orders, "tea", 4, 6000],
    [orders, "round", 1, 1_000_000],
  ],
] as const;

const events = new Set<string>();
const sumOf = (name: string, window: Windowing) =>
  aggregate(name, {
    window,
    value,
    initial: () => 0,
    add: (sum, count: number) => sum + count,
    merge: (a, b) => a + b,
    onClose: (one) => void events.add(`${name} ${one.key} ${one.start}-${one.end}: ${one.value}`),
  });
const states = {
  price: localTable(prices),
  total: store("total", { value }),
  recent: store("recent", { value, ttlMs: 60_000 }),
  reminder: timer("reminder", {
    onFire: ({ key, timestamp }) => void events.add(`reminder ${key} ${timestamp}`),
  }),
  tumbling: sumOf("tumbling", tumbling({ sizeMs: 60_000, graceMs: 0 })),
  sliding: sumOf("sliding", sliding({ sizeMs: 60_000, graceMs: 0 })),
  session: sumOf("session", session({ gapMs: 60_000, graceMs: 0 })),
};
const shop = topology("shop")
  .on(orders, states, (order, { state }) => {
    const count = order.value ?? 0;
    state.total.set((state.total.get() ?? 0) + count * (state.price.get() ?? 1));
    state.recent.set(count);
    state.reminder.set(order.timestamp + 30_000);
    for (const sum of [state.tumbling, state.sliding, state.session]) sum.add(count);
  })
  .join(
    "paid",
    { left: orders, right: payments, type: "left", beforeMs: 0, afterMs: 60_000, graceMs: 0 },
    ({ key, left, right }) => void events.add(`paid ${key} ${left}: ${right ?? "no"}`),
  );

const kafka = connect(address);
if (round === 1)
  await kafka.admin.createTopics([prices, orders, payments].map(({ name }) => ({ name })));
const producer = kafka.producer();
for (const [to, key, number, timestamp] of ROUNDS[round - 1] ?? []) {
  await producer.send(to, { key, value: number, timestamp });
}
let restoredRecords = 0;
const instance = streams(kafka, shop, {
  stateDirectory,
  onRestore: ({ total }) => void (restoredRecords = total),
});
const running = instance.run();

async function query(state: KeyedState<string, unknown, unknown>, key: string): Promise<unknown> {
  const result = await instance.query(state, key);
  return result.status === "local" ? result.value : result.status;
}

while ((await query(states.total, "round")) !== round) await sleep(20);
// Values expire shortly after the record that has advanced the stream time.
for (const key of round === 1 ? [] : ["tea", "jäm"]) {
  while ((await query(states.recent, key)) !== undefined) await sleep(20);
}
const state: Record<string, unknown> = {};
for (const name of ["price", "total", "recent"] as const) {
  for (const key of ["tea", "jäm"]) state[`${name} ${key}`] = await query(states[name], key);
}
await instance.close();
await running;
await kafka.close();
console.log(JSON.stringify({ restoredRecords, results: { state, events: [...events].sort() } }));
