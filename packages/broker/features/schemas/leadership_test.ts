// Tests that a leader which may have been deposed does not serve `_schemas`.

import { Fault, nodeId, systemClock, type Uuid } from "@odradek/base";
import { EMPTY_IMAGE, type PartitionImage } from "@odradek/metadata";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { Refusal } from "@odradek/protocol/refusal";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { confirmLeadership } from "./leadership.ts";

const id = "AAAAAAAAQACAAAAAAAAAAQ" as Uuid;

/** `followers`: the response of each in-sync follower. This broker is number 0. */
function confirm(followers: readonly (ErrorName | "down")[], replicas: number, sessionMs: number) {
  const ids = (length: number) => Array.from({ length }, (_, at) => nodeId(at));
  const partition = { leader: 0, isr: ids(followers.length + 1), replicas: ids(replicas) };
  const topic = { id, name: "_schemas", partitions: [partition as unknown as PartitionImage] };
  const ask = async (follower: number): Promise<never> => {
    const response = followers[follower - 1] ?? "down";
    if (response === "down") throw new Fault("network", "refused");
    return { errorCode: errors[response].code } as never;
  };
  const services = {
    nodeId: nodeId(0),
    image: () => ({ ...EMPTY_IMAGE, topics: EMPTY_IMAGE.topics.with(id, topic) }),
    links: { ask, close: () => undefined },
    clock: systemClock,
    sessionEndMs: () => systemClock.monotonic() + sessionMs,
  };
  return confirmLeadership(services, id).then(
    () => "confirmed",
    (error: Refusal) => error.error,
  );
}

test("every in-sync follower must confirm, with or without a controller", async () => {
  assert.is(await confirm(["NONE", "NONE"], 3, -1), "confirmed");
  assert.is(await confirm(["NONE", "FENCED_LEADER_EPOCH"], 3, 5000), "NOT_LEADER_OR_FOLLOWER");
  assert.is(await confirm(["NONE", "down"], 3, 5000), "NOT_LEADER_OR_FOLLOWER");
});

test("the last in-sync replica needs a session, unless it is the only replica", async () => {
  assert.is(await confirm([], 3, 5000), "confirmed");
  assert.is(await confirm([], 3, -1), "NOT_LEADER_OR_FOLLOWER");
  assert.is(await confirm([], 1, -1), "confirmed");
});

test.run();
