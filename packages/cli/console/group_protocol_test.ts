// The consumer properties that select and configure the group protocol.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { protocolSettings } from "./group_protocol.ts";

const test = suite("console/group_protocol");

function settingsOf(properties: Record<string, string>): unknown {
  return protocolSettings(new Map(Object.entries(properties)));
}

test("the classic protocol is the default", () => {
  assert.equal(settingsOf({}), { assignors: ["range", "cooperative-sticky"] });
});

test("group.protocol selects the consumer protocol, in either case", () => {
  const properties = { "group.remote.assignor": "range", "client.rack": "east" };
  assert.equal(settingsOf({ "group.protocol": "CONSUMER", ...properties }), {
    groupProtocol: "consumer",
    serverAssignor: "range",
    rack: "east",
  });
});

test("properties of the other protocol are rejected", () => {
  const consumer = { "group.protocol": "consumer" };
  const session = { "session.timeout.ms": "10000" };
  assert.throws(() => settingsOf({ ...consumer, ...session }), /session.timeout.ms does not apply/);
  assert.throws(() => settingsOf({ "group.remote.assignor": "range" }), /group.protocol=classic/);
  assert.throws(() => settingsOf({ "group.protocol": "share" }), /must be classic or consumer/);
});

test.run();
