// Who begins a quorum: the first controller, where no other knows of one.

import { addressText } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { type NodeConfig, readNodeConfig } from "@odradek/metadata/configs/mod";
import { createLogger, LogLevels } from "@odradek/network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { beginsQuorum } from "./first_quorum.ts";

const test = suite("formatting/first quorum");

const KEYS = [
  "process.roles=controller",
  "node.id=1",
  "listeners=CONTROLLER://:9093",
  "controller.listener.names=CONTROLLER",
  "controller.quorum.bootstrap.servers=a:9093,b:9093,c:9093",
  "controller.quorum.auto.join.enable=true",
];
const ENABLED = "odradek.format.quorum.enable=true";

function nodeOf(...more: readonly string[]): NodeConfig {
  return readNodeConfig({ environment: {}, overrides: [...KEYS, ...more] }).node;
}

/** Whether the controller at `host` begins, if the others answer so, one list for each round. */
async function begins(
  host: string,
  rounds: readonly Readonly<Record<string, number>>[],
  node = nodeOf(ENABLED),
): Promise<{ readonly begins: boolean; readonly asked: readonly string[] }> {
  const clock = new SimulatedClock();
  const asked: string[] = [];
  const levels = LogLevels.of(["test"], "off").state;
  const deciding = beginsQuorum(node, [{ name: "CONTROLLER", host, port: 9093 }], {
    clock,
    logger: createLogger({ node: 1, format: "json", levels, thread: "test" }),
    ask: (controller) => {
      const other = addressText(controller);
      const round = asked.filter((one) => one === other).length;
      asked.push(other);
      const epoch = rounds[round]?.[controller.host];
      return epoch === undefined ? Promise.reject(new Error("nobody")) : Promise.resolve(epoch);
    },
  });
  return { begins: await clock.runFor(deciding), asked };
}

test("the first one begins when all others say in one round that they know none", async () => {
  assert.equal(await begins("a", [{ b: 0, c: 0 }]), { begins: true, asked: ["b:9093", "c:9093"] });
  const late = await begins("a", [{}, { b: 0 }, { c: 0 }, { b: 0, c: 0 }]);
  assert.equal([late.begins, late.asked.length], [true, 8]);
});

test("the first one joins if another knows a quorum, although others are silent", async () => {
  assert.is((await begins("a", [{ b: 7 }])).begins, false);
  assert.is((await begins("a", [{ b: 0 }, { b: 0, c: 3 }])).begins, false);
});

test("others never begin, and no node does unless configured to", async () => {
  assert.equal(await begins("b", []), { begins: false, asked: [] });
  assert.equal(await begins("a", [], nodeOf()), { begins: false, asked: [] });
});

test.run();
