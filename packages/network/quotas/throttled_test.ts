// A connection whose client has a quota, in simulated time: answers leave at once, and then nothing
// is read for as long as they say (KIP-219).

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { Produce } from "@odradek/protocol/messages/produce";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { apiVersionsEndpoint } from "../api_versions.ts";
import { Admission } from "../bounds/admission.ts";
import { NodeBounds } from "../bounds/node_bounds.ts";
import { ThreadBounds } from "../bounds/thread_bounds.ts";
import { allowAll } from "../context.ts";
import { Dispatch } from "../dispatch.ts";
import { type Endpoint, endpoint } from "../endpoint.ts";
import { Listener } from "../listener.ts";
import { Peer } from "../peer.ts";
import { OPEN } from "../testing/memory_bench.ts";
import { socketPair } from "../testing/memory_sockets.ts";
import { type ClientLimits, ClientQuotas } from "./client_quotas.ts";
import type { UsageKind } from "./usage.ts";
import { UsageTable } from "./usage_table.ts";

const test = suite("throttled");
const logger = pino({ level: "silent" });
const S = 1000;
/** The acks with which a response takes time. */
const ALL = -1;

interface Bench {
  readonly clock: SimulatedClock;
  readonly quotas: ClientQuotas;
  readonly connect: (clientId?: string) => Peer;
  readonly node: NodeBounds;
}

/** `workMs`: how long each request takes. */
function bench(limits: ClientLimits, workMs = 0): Bench {
  const clock = new SimulatedClock();
  let looks = 0;
  const quotas = new ClientQuotas(UsageTable.of(), {
    monotonic: () => clock.monotonic() + workMs * looks++,
  });
  quotas.follow(limits);
  const endpoints: Endpoint[] = [
    endpoint(Produce, {
      overlaps: true,
      readsInPlace: true,
      handle: ({ acks }, context) => {
        context.releaseRequest?.();
        if (acks === ALL) return sleep(clock, 10).then(() => ({ responses: [] }));
        return acks === 0 ? undefined : { responses: [] };
      },
      refuse: () => ({ responses: [] }),
    }),
  ];
  const features = { supported: new Map(), finalized: new Map(), epoch: 0 };
  endpoints.push(
    apiVersionsEndpoint(
      () => endpoints,
      () => features,
    ),
  );
  const fatal = (bug: Error): never => {
    throw bug;
  };
  // So little memory that no request buffer is kept for reuse.
  const node = NodeBounds.of({ requestBytesMax: 1_000_000, connectionsMax: 100 });
  const bounds = new ThreadBounds(clock, logger, node);
  const admission = new Admission({ bounds, clock, limits: () => OPEN, waitingMax: 1, threads: 1 });
  const listener = new Listener({
    shared: { bounds, admission, index: 0, isInternal: false },
    name: "PLAINTEXT",
    securityProtocol: "PLAINTEXT",
    dispatch: new Dispatch({ endpoints, hooks: allowAll, logger, fatal, quotas }),
    limits: { requestBytesMax: 1_000_000 },
    idleMsMax: 600_000,
    clock,
    logger,
  });
  const connect = (clientId = "app"): Peer => {
    const [near, far] = socketPair({ cutAt: (length) => length >> 1 });
    listener.accept(far);
    return new Peer(near, { clock, clientId });
  };
  return { clock, quotas, connect, node };
}

/** 10,000 a second of one kind for one client id. */
const LIMITED =
  (kind: UsageKind): ClientLimits =>
  (asked, { clientId }) =>
    asked === kind && clientId === "app" ? { limit: 10_000, user: "", clientId } : undefined;

const LATE = { timeoutMs: 60 * S };

function produce(peer: Peer, bytes: number, acks = 1) {
  const partitionData = [{ index: 0, records: new Uint8Array(bytes) }];
  const topicData = [{ name: "t", partitionData }];
  const body = { acks, timeoutMs: 1000, topicData, transactionalId: null };
  return peer.ask(Produce, { version: 9, body }, LATE);
}

async function versions(peer: Peer, terms = LATE) {
  const body = { clientSoftwareName: "test", clientSoftwareVersion: "1" };
  return await peer.ask(ApiVersions, { version: 3, body }, terms);
}

test("a producer over its quota is answered at once, and its next request waits", async () => {
  const { clock, connect } = bench(LIMITED("Produce"));
  const peer = connect();
  const { throttleTimeMs } = await clock.runFor(produce(peer, 150_000));
  assert.ok(throttleTimeMs >= 5000 && throttleTimeMs < 5100, `${throttleTimeMs} ms`);
  assert.ok(clock.monotonic() < 100);
  const next = await clock.runFor(versions(peer));
  assert.ok(Math.abs(clock.monotonic() - throttleTimeMs) < 100, `${clock.monotonic()} ms`);
  assert.is(next.throttleTimeMs, 0);
});

test("a request counts in full although its buffer is freed before its response", async () => {
  const { clock, connect } = bench(LIMITED("Produce"));
  const { throttleTimeMs } = await clock.runFor(produce(connect(), 150_000, ALL));
  assert.ok(throttleTimeMs >= 5000, `${throttleTimeMs} ms`);
});

test("a throttled producer keeps no memory that other producers need", async () => {
  const { clock, connect, node } = bench(LIMITED("Produce"));
  const [first, second] = [connect(), connect("other")];
  const throttling = produce(first, 150_000, ALL);
  await clock.runUntil(5);
  // The next request queues for memory, and is admitted during the throttle.
  node.pools.produce.charge(300_000);
  const admitted = produce(first, 300_000, ALL);
  await clock.runFor(throttling);
  node.pools.produce.release(300_000);
  await clock.runFor(produce(second, 300_000));
  assert.ok(clock.monotonic() < 100, `${clock.monotonic()} ms`);
  assert.ok((await clock.runFor(admitted)).throttleTimeMs > 30 * S);
});

test("a wait longer than a request may take ends neither it nor the connection", async () => {
  const { clock, connect } = bench(LIMITED("Produce"));
  const peer = connect();
  const producing = produce(peer, 500_000);
  const beside = versions(peer, { timeoutMs: 30 * S });
  const { throttleTimeMs } = await clock.runFor(producing);
  assert.ok(throttleTimeMs >= 40 * S, `${throttleTimeMs} ms`);
  await clock.runUntil(clock.monotonic() + 5 * S);
  await clock.runFor(Promise.all([beside, versions(peer, { timeoutMs: 30 * S })]));
  assert.ok(clock.monotonic() >= 40 * S, `${clock.monotonic()} ms`);
  assert.ok(peer.isOpen);
});

test("requests that came together wait for each other's throttle time", async () => {
  const { clock, connect } = bench(LIMITED("Produce"));
  const peer = connect();
  const asked = Promise.all([produce(peer, 150_000), versions(peer)]);
  await clock.runFor(asked);
  assert.ok(clock.monotonic() >= 5000, `${clock.monotonic()} ms`);
});

test("a client id has its quota on all connections, and others have theirs", async () => {
  const { clock, connect } = bench(LIMITED("Produce"));
  for (let i = 0; i < 2; i++) {
    const { throttleTimeMs } = await clock.runFor(produce(connect(), 75_000));
    assert.is(throttleTimeMs > 0, i === 1);
  }
  const other = await clock.runFor(produce(connect("other"), 150_000));
  assert.is(other.throttleTimeMs, 0);
});

test("a producer without acks gets no answer, and is not read either", async () => {
  const { clock, connect } = bench(LIMITED("Produce"));
  const peer = connect();
  const silent = produce(peer, 150_000, 0).catch(() => undefined);
  const next = versions(peer);
  await clock.runFor(
    next.catch(() => undefined),
    100 * S,
  );
  assert.ok(clock.monotonic() >= 5000, `${clock.monotonic()} ms`);
  void silent;
});

test("a client that keeps a thread busy waits for a second at most", async () => {
  // 5 s of work in 10 s are 50 %.
  const limits: ClientLimits = () => ({ limit: 25, user: "", clientId: "app" });
  const { clock, connect } = bench(limits, 5000);
  const { throttleTimeMs } = await clock.runFor(versions(connect()));
  assert.is(throttleTimeMs, 1000);
});

test("nothing is counted while there are no quotas", async () => {
  const { clock, quotas, connect } = bench(LIMITED("Produce"));
  quotas.follow(undefined);
  const { throttleTimeMs } = await clock.runFor(produce(connect(), 500_000));
  assert.is(throttleTimeMs, 0);
  quotas.follow(LIMITED("Produce"));
  const after = await clock.runFor(produce(connect(), 50_000));
  assert.is(after.throttleTimeMs, 0);
});

test.run();
