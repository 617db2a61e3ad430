// The limits of requests, in process. `long_arrays_test.ts` measures them on a node.

import { ZERO_UUID } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { readSubscription } from "@odradek/broker/groups/migration/embedded_protocol";
import { answerOf } from "@odradek/broker/testing/requests";
import { envelopeEndpoint } from "@odradek/controller/requests/envelope";
import { allowAll, Dispatch, type Endpoint, endpoint, ThreadBounds } from "@odradek/network";
import { CHARGE_MS_MAX, LargeRequests } from "@odradek/network/bounds/large_requests";
import { errorName } from "@odradek/protocol/errors";
import { AlterPartition } from "@odradek/protocol/messages/alter_partition";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { DescribeGroups } from "@odradek/protocol/messages/describe_groups";
import { DescribeProducers } from "@odradek/protocol/messages/describe_producers";
import { Envelope } from "@odradek/protocol/messages/envelope";
import { apis } from "@odradek/protocol/messages/mod";
import { UpdateFeatures } from "@odradek/protocol/messages/update_features";
import { RequestTooLarge, readRequest } from "@odradek/protocol/request_limits";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import { compactLengths, int32Lengths } from "@odradek/protocol/schema/primitives";
import { ConsumerProtocolSubscription } from "@odradek/protocol/schemas/group/mod";
import { DefaultPrincipal } from "@odradek/protocol/schemas/principal";
import { encodeVersioned } from "@odradek/protocol/schemas/versioned";
import { Reader } from "@odradek/protocol/wire/reader";
import { Writer } from "@odradek/protocol/wire/writer";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { arraysOf, type RequestArray, requestWith } from "./arrays.ts";

const test = suite("request limits");

const logger = { warn: () => undefined } as never;
const isTooLarge = (error: unknown): boolean => error instanceof RequestTooLarge;

function frameOf(array: RequestArray | undefined, count: number): Uint8Array {
  return requestWith(array as RequestArray, { count, isRepeated: true, topicId: ZERO_UUID });
}

function dispatchOf(api: AnyApi, handle?: Endpoint["handle"], large?: LargeRequests): Dispatch {
  const silent = endpoint(api, { handle: () => undefined, refuse: () => undefined });
  const endpoints = [{ ...silent, handle: handle ?? silent.handle }];
  const fatal = (): void => assert.unreachable();
  return new Dispatch({ endpoints, hooks: allowAll, logger, fatal, largeRequests: large });
}

const run = (dispatch: Dispatch, frame: Uint8Array): unknown =>
  dispatch.run(dispatch.open(frame), {} as never);

test("every array is rejected above its limit, by its count alone", () => {
  const padded = new Uint8Array(32 * 1024 * 1024);
  for (const array of apis.values().flatMap((api) => arraysOf(api))) {
    const { api, version, limit, name } = array;
    const [one, two] = [frameOf(array, 1), frameOf(array, 2)];
    const isCompact = api.request.isFlexible(version);
    const countAt = one.findIndex((byte, i) => byte !== two[i]) - (isCompact ? 0 : 3);
    const writer = new Writer();
    writer.copy(one.subarray(0, countAt));
    (isCompact ? compactLengths : int32Lengths).write(writer, limit + 1);
    padded.fill(0, 0, 1000).set(writer.finishWhole());
    // These include the tagged arrays, whose size precedes their count.
    const frame =
      limit <= 1000 || name.includes(".replicaLogs.") ? frameOf(array, limit + 1) : padded;
    assert.throws(() => run(dispatchOf(api), frame), isTooLarge, name);
  }
});

test("nested arrays, strings and long names count for the whole request", () => {
  const read = (count: number, nameLength: number, partitions: number) => (): unknown => {
    const topic = { name: "t".repeat(nameLength), partitionIndexes: new Array(partitions).fill(0) };
    const bytes = DescribeProducers.request.encode({ topics: new Array(count).fill(topic) }, 0);
    return readRequest(DescribeProducers, new Reader(bytes), 0).elements;
  };
  assert.is(read(250, 249, 1000)(), 250_250);
  assert.throws(read(251, 1, 1000), /more than 250000 elements in partitionIndexes/);
  assert.throws(read(1700, 10_000, 0), /bytes of strings/);
  assert.throws(read(1, 30_000, 1000), /bytes of long names/);
});

test("tagged fields count, in the header and in the body", () => {
  const header = "00120003000000010000";
  const million = "c0843d";
  for (const start of [header, `${header}000101`]) {
    const frame = Buffer.concat([Uint8Array.fromHex(start + million), new Uint8Array(2_000_003)]);
    assert.throws(() => run(dispatchOf(ApiVersions), frame), isTooLarge);
  }
});

test("a request in an Envelope and a subscription in a JoinGroup have the limits", async () => {
  const principal = { type: "User", name: "a", tokenAuthenticated: false };
  const body = {
    requestData: frameOf(arraysOf(UpdateFeatures)[0], 1001),
    requestPrincipal: encodeVersioned(DefaultPrincipal, principal, 0),
    clientHostAddress: Uint8Array.of(127, 0, 0, 1),
  };
  const envelopes = envelopeEndpoint(dispatchOf(UpdateFeatures), allowAll);
  const { errorCode } = await answerOf(Envelope, envelopes, { version: 0, body });
  assert.is(errorName(errorCode), "INVALID_REQUEST");
  const subscription = { topics: new Array(250_001).fill("") };
  assert.not.ok(readSubscription(encodeVersioned(ConsumerProtocolSubscription, subscription, 0)));
});

test("large requests of all threads wait for capacity, and small ones do not", async () => {
  const clock = new SimulatedClock();
  const bounds = new ThreadBounds(clock, logger);
  const started: (() => void)[] = [];
  const handle = (): Promise<void> => new Promise((resolve) => started.push(resolve));
  const send = (count: number): unknown => {
    const thread = dispatchOf(DescribeGroups, handle, new LargeRequests(bounds, clock));
    return run(thread, frameOf(arraysOf(DescribeGroups)[0], count));
  };
  bounds.node.takeElements(297_000, Infinity);
  for (const count of [3000, 3000, 3000, 1000]) send(count);
  await clock.runUntil(100);
  assert.equal([started.length, bounds.node.count("large_requests")], [2, 2]);
  started[0]?.();
  await clock.runUntil(200);
  assert.is(started.length, 3);
  await clock.runUntil(200 + CHARGE_MS_MAX);
  assert.is(started.length, 4);
});

test("ISR changes do not wait behind large requests", () => {
  const clock = new SimulatedClock();
  const bounds = new ThreadBounds(clock, logger);
  let started = 0;
  const handle = (): Promise<void> => new Promise(() => started++);
  bounds.node.takeElements(300_000, Infinity);
  const thread = dispatchOf(AlterPartition, handle, new LargeRequests(bounds, clock));
  run(thread, frameOf(arraysOf(AlterPartition)[0], 3000));
  assert.is(started, 1);
});

test.run();
