// The pool that a large request waits for.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { allowAll, type ConnectionFacts } from "../context.ts";
import { frameOf, KIB, type TestRequest } from "../testing/memory_bench.ts";
import { isFetchOfNode, kindOf, type RequestPool } from "./request_pool.ts";

function poolOf(request: TestRequest, login?: { readonly isOver: boolean }): RequestPool {
  const head = frameOf({ ...request, payloadBytes: 32 }).subarray(4, 36);
  return kindOf(100 * KIB, head, { facts: { login } as ConnectionFacts, hooks: allowAll }).pool;
}

test("Kafka's followers and voters do not wait behind clients", () => {
  const ids = ["broker-1-fetcher-0", "broker-1000001-fetcher-10", "raft-client-3", "broker-1x"];
  assert.equal(
    ids.map((clientId) => poolOf({ api: "Fetch", clientId })),
    ["cluster", "cluster", "cluster", "general"],
  );
});

test("an unauthenticated client cannot occupy the pools of ordinary requests", () => {
  const requests = [{}, { api: "Fetch" }, { api: "Fetch", clientId: "replica-1" }] as const;
  const pools = (isOver: boolean): RequestPool[] => requests.map((one) => poolOf(one, { isOver }));
  assert.equal(pools(false), ["oversized", "oversized", "oversized"]);
  assert.equal(pools(true), ["produce", "general", "cluster"]);
});

test("a follower's first fetch is recognized before it is parsed, if it may act as a node", () => {
  const isOfNode = (request: TestRequest, hooks = allowAll): boolean =>
    isFetchOfNode(frameOf({ ...request, payloadBytes: 32 }), { facts: {} as never, hooks });
  const fetch = { api: "Fetch", clientId: "replica-1" } as const;
  assert.ok(isOfNode(fetch));
  assert.not(isOfNode(fetch, { ...allowAll, allows: () => false }));
  assert.not(isOfNode({ api: "Fetch" }));
  assert.not(isOfNode({ clientId: "replica-1" }));
});

test.run();
