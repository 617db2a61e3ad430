// Long computations and large responses take many turns, and short ones none.

import type { Clock } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { Writer } from "@odradek/protocol/wire/writer";
import { RequestHeader } from "@odradek/protocol/header";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LargeRequests } from "../bounds/large_requests.ts";
import { allowAll, type RequestContext } from "../context.ts";
import { Dispatch } from "../dispatch.ts";
import { endpoint } from "../endpoint.ts";
import { throttled } from "../quotas/throttled.ts";
import { enterQueue, runSliced } from "./sliced_work.ts";

const test = suite("sliced work");

const { signal } = new AbortController();

/** Logs "|" before each turn. */
function turnsOf(log: string[]): Clock {
  const soon = (task: () => void): void => void setImmediate(() => (log.push("|"), task()));
  return { monotonic: () => 0, soon } as Clock;
}

function* slices(name: string, count: number, log: string[]): Steps<string> {
  for (let i = 0; i < count; i++) {
    if (i > 0) yield* enterQueue();
    log.push(name);
  }
  return name;
}

test("runSliced runs one slice of all computations in a turn, and short ones at once", async () => {
  const log: string[] = [];
  const clock = turnsOf(log);
  const long = ["a", "b"].map((name) => runSliced(clock, slices(name, 3, log)));
  assert.is(runSliced(clock, slices("c", 1, log)), "c");
  assert.equal(await Promise.all(long), ["a", "b"]);
  assert.is(log.join(""), "abc|a|a|b|b");
});

test("runSliced abandons the computation of a client that has gone", async () => {
  const log: string[] = [];
  const clock = turnsOf(log);
  const aborted = AbortSignal.abort();
  const gone = runSliced(clock, slices("a", 3, log), { signal: aborted }) as Promise<string>;
  const next = runSliced(clock, slices("b", 2, log));
  assert.is(await gone.catch((error: unknown) => error), aborted.reason);
  assert.is(await next, "b");
  assert.is(log.join(""), "ab||b");
});

test("the time of all slices counts for the request quota", async () => {
  let nowMs = 0;
  const clock = { ...turnsOf([]), monotonic: () => nowMs };
  function* work(): Steps<{ answer: object }> {
    for (let i = 0; i < 3; i++) {
      yield* enterQueue();
      nowMs += 7;
    }
    return { answer: {} };
  }
  const charged: number[] = [];
  const quotas = { timeMs: 0, worked: (_: unknown, ms: number) => (charged.push(ms), 0) };
  const context = { signal, connection: {} } as RequestContext;
  const request = { opened: { endpoint: { api: DescribeAcls } } as never, context };
  await throttled(quotas as never, request, () => runSliced(clock, work(), context));
  assert.equal(charged, [21]);
});

test("Dispatch encodes a large response in slices, to the same bytes", async () => {
  const acl = { principal: "User:a", host: "*", operation: 3, permissionType: 3 };
  const resources = [2500, 0, ...Array<number>(2000).fill(1)].map((count, i) => ({
    resourceType: 2,
    resourceName: `t${i}`,
    patternType: 3,
    acls: Array<typeof acl>(count).fill(acl),
  }));
  const response = { errorCode: 0, errorMessage: null, resources };
  const log: string[] = [];
  const dispatch = new Dispatch({
    endpoints: [endpoint(DescribeAcls, { handle: () => response, refuse: () => response })],
    hooks: allowAll,
    logger: undefined as never,
    fatal: () => assert.unreachable(),
    largeRequests: new LargeRequests(undefined as never, turnsOf(log)),
  });
  for (const version of [1, 3]) {
    const writer = new Writer();
    const header = { requestApiKey: DescribeAcls.key, requestApiVersion: version };
    const headerCodec = RequestHeader.codec(DescribeAcls.requestHeaderVersion(version));
    headerCodec.write(writer, { ...header, correlationId: 1, clientId: "" });
    const { request, response: schema } = DescribeAcls;
    request.codec(version).write(writer, request.type.zero);
    log.length = 0;
    const frame = writer.finishWhole();
    const { answer } = await dispatch.run(dispatch.open(frame), { signal } as RequestContext);
    assert.ok(log.length >= 6, `${log.length} turns`);
    const bytes = schema.encode(answer as never, version);
    assert.is(Buffer.compare(bytes, schema.encode(response, version)), 0);
    // Requests that the client sent before its EOF must still run, so the connection stays open.
    const gone = { signal: AbortSignal.abort() } as RequestContext;
    const outcome = await dispatch.run(dispatch.open(frame), gone);
    assert.equal(outcome, { answer: undefined, version, closes: false });
  }
});

test("a ShareFetch whose wait was ended early still gets its large response", async () => {
  const partitions = Array.from({ length: 5000 }, () => ({ acquiredRecords: [] }));
  const response = { responses: [{ partitions }] } as never;
  const served = endpoint(ShareFetch, { handle: () => response, refuse: () => response });
  const dispatch = new Dispatch({
    endpoints: [served],
    hooks: allowAll,
    logger: undefined as never,
    fatal: () => assert.unreachable(),
    largeRequests: new LargeRequests(undefined as never, turnsOf([])),
  });
  const writer = new Writer();
  const header = { requestApiKey: ShareFetch.key, requestApiVersion: 1 };
  RequestHeader.codec(2).write(writer, { ...header, correlationId: 1, clientId: "" });
  ShareFetch.request.codec(1).write(writer, ShareFetch.request.type.zero);
  const context = { signal: AbortSignal.abort() } as RequestContext;
  assert.is((await dispatch.run(dispatch.open(writer.finishWhole()), context)).answer, response);
});

test.run();
