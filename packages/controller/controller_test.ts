// How a new leader of the quorum becomes the active controller.

import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { openParts } from "./quorum_parts.ts";
import { ReplicaWorld } from "./testing/replica_world.ts";

const test = suite("controller");

test("Controller retries a claim that is rejected while its epoch lasts", async () => {
  const world = new ReplicaWorld([]);
  await world.format();
  // After a restart the first claims have no records, so they only confirm the leadership.
  await world.settle((await world.settle(world.start())).replica.stop());
  const { quorum, controller } = await world.settle(openParts(world.parts().options, []));
  const whenCurrent = quorum.whenCurrent.bind(quorum);
  let rejections = 0;
  quorum.whenCurrent = (endOffset) =>
    ++rejections <= 2 ? Promise.reject(new Refusal("NOT_CONTROLLER")) : whenCurrent(endOffset);
  await world.settle(quorum.start());
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  assert.ok(rejections > 2, `${rejections} attempts`);
  assert.ok(controller.isActive);
  assert.is(world.failure, undefined);
});

test.run();
