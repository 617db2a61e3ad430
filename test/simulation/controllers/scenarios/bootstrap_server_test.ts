// Whether an unformatted controller with one bootstrap server on its own port starts a cluster.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER_PORT } from "../properties.ts";
import { addressOf, ControlPlane } from "./control_plane.ts";

const test = suite("one bootstrap server");

function controllers(server: string, joins: boolean): ControlPlane {
  const settings = {
    "controller.quorum.voters": undefined,
    "controller.quorum.bootstrap.servers": server,
    "controller.quorum.auto.join.enable": joins,
  };
  return new ControlPlane({ controllers: [1, 2], brokers: [], settings });
}

for (const order of [
  [1, 2],
  [2, 1],
]) {
  test(`with auto-join, controllers that start in the order ${order} form one quorum`, async () => {
    const nodes = controllers(addressOf(1), true);
    for (const id of order) {
      nodes.powerOn(id);
      await nodes.pass(6000);
    }
    await nodes.until("both vote", () => `${nodes.machine(2).program?.voters()}` === "1, 2");
  });
}

test("without auto-join, a controller exits if its bootstrap server responds", async () => {
  const nodes = controllers(addressOf(1), false);
  await nodes.start(1);
  nodes.powerOn(2);
  await nodes.until("it exits", () => nodes.deaths.has(2));
  assert.match(`${nodes.deaths.get(2)}`, "the initial voters are not configured");
});

for (const [server, joins] of [
  [addressOf(1), true],
  [`localhost:${CONTROLLER_PORT}`, true],
  [`service:${CONTROLLER_PORT}`, false],
] as const) {
  test(`a single node starts with ${server}, which it does not advertise`, async () => {
    const nodes = controllers(server, joins);
    nodes.overrides.set(1, {
      "advertised.listeners": `CONTROLLER://alias:${CONTROLLER_PORT}`,
    });
    await nodes.start(1);
    assert.is(nodes.active, 1);
  });
}

test.run();
