// Connections that reach the wrong controller, whether or not it checks the ids in ApiVersions.

import { systemClock } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import {
  allowAll,
  apiVersionsEndpoint,
  Dispatch,
  endpoint,
  type Identity,
  Listener,
  type Logger,
  WrongNode,
} from "@odradek/network";
import { socketPair } from "@odradek/network/testing/memory_sockets";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkClusterId } from "../wire/partition.ts";
import { dialForRelay, dialVoter } from "./dial_controller.ts";

const test = suite("dial_controller");

function transportTo(self: Identity, checksIds: boolean) {
  const fetch = endpoint(Fetch, {
    handle: ({ clusterId }) => {
      checkClusterId(clusterId, self.clusterId);
      throw new Refusal("NOT_LEADER_OR_FOLLOWER");
    },
    refuse: (_, { code }) => ({ errorCode: code, responses: [] }),
  });
  const features = () => ({ supported: new Map(), finalized: new Map(), epoch: -1 });
  const versions = apiVersionsEndpoint(() => [fetch], features, checksIds ? self : undefined);
  const [endpoints, logger] = [[fetch, versions], {} as Logger];
  const listener = new Listener({
    ...{ name: "CONTROLLER", securityProtocol: "PLAINTEXT", clock: systemClock, logger },
    dispatch: new Dispatch({ endpoints, hooks: allowAll, logger, fatal: assert.unreachable }),
    limits: { requestBytesMax: 10_000 },
    idleMsMax: 600_000,
  });
  return {
    connect: async () => {
      const [near, far] = socketPair();
      listener.accept(far);
      return near;
    },
  };
}

for (const [dial, clusterId, nodeId, checksIds, outcome] of [
  [dialForRelay, "own", 1, false, "connected"],
  [dialForRelay, "other", 1, false, "wrong node"],
  [dialForRelay, "other", 1, true, "wrong node"],
  [dialVoter, "own", 1, true, "connected"],
  [dialVoter, "own", 2, true, "wrong node"],
  [dialVoter, "other", 1, true, "INCONSISTENT_CLUSTER_ID"],
] as const) {
  const peer = `${checksIds ? "" : "older "}node ${nodeId} of the ${clusterId} cluster`;
  test(`${dial.name} for node 1 reaches ${peer}: ${outcome}`, async () => {
    const reported: WrongNode[] = [];
    const address = { host: "controller", port: 9093 };
    const result = await dial(address, {
      ...{ clock: systemClock, clientId: null, timeoutMs: 60_000 },
      transport: transportTo({ clusterId, nodeId }, checksIds),
      expected: { role: "controller", clusterId: "own", nodeId: 1 },
      reportWrongNode: (error) => void reported.push(error),
    }).then(
      () => "connected",
      (error: Refusal | WrongNode) => (error instanceof WrongNode ? "wrong node" : error.error),
    );
    assert.equal([result, reported.length], [outcome, outcome === "connected" ? 0 : 1]);
  });
}

test("polling a voter of a leaderless quorum reconnects, but reports no wrong node", async () => {
  const [clock, self] = [new SimulatedClock(), { clusterId: "own", nodeId: 1 }];
  const reported: WrongNode[] = [];
  const address = { host: "controller", port: 9093 };
  const peer = await dialVoter(address, {
    ...{ clock, clientId: null, timeoutMs: 60_000, transport: transportTo(self, true) },
    expected: { role: "controller", ...self },
    reportWrongNode: (error) => void reported.push(error),
  });
  const body = { clusterId: "own", maxWaitMs: 0, minBytes: 0, topics: [] };
  for (let second = 1; second <= 10 && peer.isOpen; second++) {
    await peer.ask(Fetch, { version: 18, body }, { timeoutMs: 60_000 });
    await clock.runUntil(second * 1000);
  }
  assert.equal([peer.isOpen, reported.map(String)], [false, []]);
});

test.run();
