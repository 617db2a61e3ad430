// The pages by which an operator sees how far a node is.

import { readNodeConfig } from "@odradek/metadata/configs/mod";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { listenForState, type StartProgress } from "./state_listener.ts";

const test = suite("state listener");

const WELL = { isWell: true, status: "ok", reasons: [] };
const nowhere = { readWhole: () => Promise.resolve(undefined), modifiedMs: () => undefined };

async function pages(
  progress: StartProgress,
  paths = ["/v1/broker-state", "/v1/ready", "/livez"],
): Promise<Record<string, [number, unknown]>> {
  const overrides = ["odradek.state.listener=127.0.0.1:0"];
  const { node } = readNodeConfig({ environment: {}, overrides });
  const told = { progress, liveness: WELL };
  const who = { node: 1, addresses: ["a:1"] };
  const logger = pino({ level: "silent" });
  const [listening] = await listenForState(told, { node, who, files: nowhere, logger });
  const base = `http://127.0.0.1:${listening?.address.port}`;
  try {
    const answers = paths.map(async (path): Promise<[string, [number, unknown]]> => {
      const answer = await fetch(`${base}${path}`);
      return [path, [answer.status, await answer.json()]];
    });
    return Object.fromEntries(await Promise.all(answers));
  } finally {
    await listening?.close();
  }
}

const WHO = { node: 1, addresses: ["a:1"] };

test("listenForState tells that a node serves", async () => {
  const ok = { status: "ok", reasons: [], ...WHO };
  assert.equal(await pages({ state: "running", logsToRecover: 0 }), {
    "/v1/broker-state": [200, { brokerState: 3 }],
    "/v1/ready": [200, ok],
    "/livez": [200, ok],
  });
});

test("listenForState tells how much a node has to recover", async () => {
  const told = await pages({ state: "recovering", logsToRecover: 12 });
  const recoveryState = { remainingLogsToRecover: 12, remainingSegmentsToRecover: 12 };
  assert.equal(told["/v1/broker-state"], [200, { brokerState: 2, recoveryState }]);
  const reasons = ["recovering: 12 logs are not open yet"];
  assert.equal(told["/v1/ready"], [503, { status: "recovering", reasons, ...WHO }]);
});

test("listenForState serves the paths with a final slash, which Strimzi requests", async () => {
  const progress = { state: "recovering", logsToRecover: 12 } as const;
  const plain = await pages(progress);
  assert.equal(await pages(progress, ["/v1/broker-state/", "/v1/ready/"]), {
    "/v1/broker-state/": plain["/v1/broker-state"],
    "/v1/ready/": plain["/v1/ready"],
  });
});

test.run();
