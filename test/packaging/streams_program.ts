// An application of the packed @odradek/streams. Its marked lines must not compile.

import { json, text, topic } from "@odradek/client";
import { aggregate, localTable, store, testDriver, topology, tumbling } from "@odradek/streams";

const words = topic("words", { value: text });
const numbers = topic("numbers", { key: json<number>(), value: json<number>() });
const count = store("count", { value: json<number>() });
const byNumber = store("by-number", { key: numbers.key, value: text });
const sums = aggregate("sums", {
  window: tumbling({ sizeMs: 10, graceMs: 0 }),
  value: json<number>(),
  initial: () => 0,
  add: (sum, next: number) => sum + next,
  // @ts-expect-error: the aggregate is a number
  onClose: ({ key, value }, { send }) => send(words, { key, value }),
});
const window = { beforeMs: 0, afterMs: 1, graceMs: 0 };

topology("mistakes")
  .on(words, { count, sums, table: localTable(words) }, (_, { state }) => {
    // @ts-expect-error: the store has numbers
    state.count.set("1");
    // @ts-expect-error: the store is not declared for this handler
    state.byNumber.get();
    // @ts-expect-error: the input is a number
    state.sums.add("1");
    // @ts-expect-error: a table is read-only
    state.table.set("1");
  })
  .on(numbers, { byNumber }, (_, { state }) => state.byNumber.get()?.length)
  // @ts-expect-error: the store has string keys
  .on(numbers, { count }, () => undefined)
  .join("inner", { left: words, right: words, ...window }, ({ right }) => right.length)
  // @ts-expect-error: the right side can be null
  .join("left", { left: words, right: words, type: "left", ...window }, (one) => one.right.length)
  // @ts-expect-error: the keys differ
  .join("keys", { left: words, right: numbers, ...window }, () => undefined);

const driver = testDriver(
  topology("counting").on(words, { count }, (_, { state }) => {
    state.count.set((state.count.get() ?? 0) + 1);
  }),
);
for (const value of ["x", "y"]) await driver.send(words, { key: "a", value });
console.log((await driver.query(count, "a"))?.toFixed());
