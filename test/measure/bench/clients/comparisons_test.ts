// Which clients the tables set against each other.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { comparisonsOf } from "./comparisons.ts";

const test = suite("compared clients");

const ours = { name: "@odradek/client", kind: "ours" } as const;
const facade = { name: "@odradek/kafkajs", kind: "ours" } as const;
const kafkajs = { name: "kafkajs", kind: "javascript" } as const;
const native = { name: "node-rdkafka", kind: "native" } as const;

test("comparisonsOf sets native clients apart where there are some", () => {
  const othersOf = (...clients: Parameters<typeof comparisonsOf>[0]) =>
    comparisonsOf(clients).map(({ own, others }) => [own, ...others]);
  assert.equal(othersOf(ours, kafkajs), [["@odradek/client", "kafkajs"]]);
  assert.equal(othersOf(ours, kafkajs, native), [
    ["@odradek/client", "kafkajs", "node-rdkafka"],
    ["@odradek/client", "kafkajs"],
  ]);
});

test("comparisonsOf sets the facade against kafkajs alone", () => {
  const all = comparisonsOf([ours, facade, kafkajs]);
  assert.equal(
    all.map(({ own, others }) => [own, ...others]),
    [
      ["@odradek/client", "kafkajs"],
      ["@odradek/kafkajs", "kafkajs"],
    ],
  );
  assert.equal(comparisonsOf([ours, facade]), []);
});

test.run();
