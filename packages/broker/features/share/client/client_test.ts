// The state client against scripted coordinators.

import { Fault, nodeId } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { ClusterImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { WriteShareGroupStateRequest } from "@odradek/protocol/messages/write_share_group_state";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerLinks } from "../../../cluster/broker_links.ts";
import type { CoordinatorService } from "../../../coordinators/service.ts";
import { isRefused } from "../../../calls/refused.ts";
import { clusterImage, testTopic, testUuid } from "../../../testing/images.ts";
import { ShareStateServices } from "../services.ts";
import type { WriteState } from "../../../coordinators/share_state.ts";
import { RETRY_MS_MAX } from "./client.ts";

const test = suite("share/client");

/** `leader` undefined: `__share_group_state` does not exist. */
function imageWith(leader: number | undefined): ClusterImage {
  const state = {
    name: "__share_group_state",
    id: testUuid(9),
    partitions: [{ leader: leader ?? 0 }],
  };
  return clusterImage({ topics: [testTopic({}, {}), ...(leader === undefined ? [] : [state])] });
}

function writeOf(offset: number, fields: Partial<WriteState> = {}): WriteState {
  return {
    groupId: "g",
    topicId: testUuid(1),
    partition: 0,
    stateEpoch: 1,
    leaderEpoch: 0,
    startOffset: offset,
    deliveryCompleteCount: 1,
    stateBatches: [{ firstOffset: offset, lastOffset: offset, deliveryState: 2, deliveryCount: 1 }],
    ...fields,
  };
}

class Bench {
  readonly clock = new SimulatedClock();
  readonly sent: { readonly to: number; readonly body: WriteShareGroupStateRequest }[] = [];
  readonly warnings: string[] = [];
  readonly services: ShareStateServices;
  image: ClusterImage;
  localCalls = 0;
  /** Decides the error of each partition; it may wait or throw. */
  respond: (to: number, partition: number) => ErrorName | Promise<ErrorName> = () => "NONE";

  constructor(leader: number | undefined) {
    this.image = imageWith(leader);
    const ask = async (): Promise<object> => ({ calls: ++this.localCalls });
    this.services = new ShareStateServices({
      nodeId: nodeId(1),
      config: () => configOf({}),
      image: () => this.image,
      links: { ask: this.#ask } as unknown as BrokerLinks,
      creation: { ensure: async () => void (this.image = imageWith(1)) },
      coordinators: () => ({ ask }) as unknown as CoordinatorService,
      logOf: () => undefined,
      clock: this.clock,
      logger: { warn: (_: object, line: string) => void this.warnings.push(line) } as never,
    });
  }

  readonly #ask = async (
    to: number,
    _: unknown,
    request: { body: WriteShareGroupStateRequest },
  ) => {
    const { body } = request;
    this.sent.push({ to, body });
    const results = [];
    for (const { topicId, partitions } of body.topics) {
      // In reverse order, since Kafka keeps none.
      for (const { partition } of partitions.toReversed()) {
        const errorCode = errors[await this.respond(to, partition)].code;
        results.push({ topicId, partitions: [{ partition, errorCode, errorMessage: null }] });
      }
    }
    return { results };
  };

  /** Resolves with the error of each outcome. */
  async errorsOf(...outcomes: readonly Promise<object>[]): Promise<ErrorName[]> {
    const all = await this.clock.runFor(Promise.all(outcomes));
    return all.map((outcome) => (isRefused(outcome) ? outcome.refused : "NONE"));
  }

  write(...calls: readonly WriteState[]): Promise<ErrorName[]> {
    return this.errorsOf(...calls.map((call) => this.services.state.write(call)));
  }

  pass(ms: number): Promise<void> {
    return this.clock.runUntil(this.clock.monotonic() + ms);
  }
}

test("the first call creates the topic, and a local coordinator needs no request", async () => {
  const bench = new Bench(undefined);
  assert.equal(await bench.write(writeOf(0)), ["NONE"]);
  assert.equal([bench.localCalls, bench.sent.length], [1, 0]);
  assert.is(bench.services.counts.shareStateWrites, 1);
});

test("the writes of one turn share a request per group, each partition once", async () => {
  const bench = new Bench(2);
  bench.respond = (_, partition) => (partition === 1 ? "FENCED_LEADER_EPOCH" : "NONE");
  const outcomes = await bench.write(
    writeOf(7),
    writeOf(0, { partition: 1 }),
    writeOf(5, { deliveryCompleteCount: 9 }),
    writeOf(0, { groupId: "h" }),
    writeOf(8, { stateEpoch: 2 }),
  );
  assert.equal(outcomes, ["NONE", "FENCED_LEADER_EPOCH", "NONE", "NONE", "NONE"]);
  const requests = bench.sent.map(({ body }) => {
    const partitions = body.topics[0]?.partitions.map((one) => {
      const offsets = one.stateBatches.map(({ firstOffset }) => firstOffset);
      return `${one.partition}: ${one.startOffset}+${one.deliveryCompleteCount} [${offsets}]`;
    });
    return `${body.groupId} ${partitions?.join(", ")}`;
  });
  assert.equal(requests, ["g 0: 7+1 [7,5], 1: 0+1 [0]", "h 0: 0+1 [0]", "g 0: 8+1 [8]"]);
  assert.equal(bench.warnings, []);
});

test("writes are coalesced while five requests are in flight", async () => {
  const bench = new Bench(2);
  const { promise, resolve } = Promise.withResolvers<ErrorName>();
  bench.respond = () => promise;
  const writes: Promise<object>[] = [];
  for (let offset = 0; offset < 20; offset++) {
    writes.push(bench.services.state.write(writeOf(offset)));
    await bench.pass(1);
  }
  assert.is(bench.sent.length, 5);
  resolve("NONE");
  assert.equal(new Set(await bench.errorsOf(...writes)), new Set(["NONE"]));
  assert.is(bench.sent.length, 6);
  assert.is(bench.sent[5]?.body.topics[0]?.partitions[0]?.stateBatches.length, 15);
});

test("a call follows the coordinator through a failover", async () => {
  const bench = new Bench(2);
  const steps: ErrorName[] = ["COORDINATOR_LOAD_IN_PROGRESS", "UNKNOWN_TOPIC_OR_PARTITION"];
  bench.respond = (to) => {
    if (to === 2) throw new Fault("network", "Connection reset");
    return steps.shift() ?? "NONE";
  };
  bench.clock.schedule(9000, () => void (bench.image = imageWith(-1)));
  bench.clock.schedule(10_000, () => void (bench.image = imageWith(3)));
  assert.equal(await bench.write(writeOf(0)), ["NONE"]);
  assert.is(bench.sent.filter(({ to }) => to === 3).length, 3);
  assert.equal(bench.warnings, []);
});

test("retries end at the limit, with one warning and a count", async () => {
  const bench = new Bench(-1);
  const startMs = bench.clock.monotonic();
  const outcomes = await bench.write(writeOf(0), writeOf(1));
  assert.equal(outcomes, ["COORDINATOR_NOT_AVAILABLE", "COORDINATOR_NOT_AVAILABLE"]);
  assert.is(Math.round((bench.clock.monotonic() - startMs) / 1000), RETRY_MS_MAX / 1000);
  assert.is(bench.services.counts.shareStateFailures, 2);
  assert.is(bench.warnings.length, 1);
  assert.match(bench.warnings[0] ?? "", "t-0 of group g: __share_group_state-0 has no leader");
});

test("a deleted topic is not retried", async () => {
  const bench = new Bench(2);
  bench.respond = () => "UNKNOWN_TOPIC_OR_PARTITION";
  const outcomes = await bench.write(writeOf(0, { topicId: testUuid(5) }));
  assert.equal([outcomes, bench.sent.length], [["UNKNOWN_TOPIC_OR_PARTITION"], 1]);
});

test("no deletion is sent after its caller has cancelled it", async () => {
  for (const leader of [-1, 2]) {
    const bench = new Bench(leader);
    const term = new AbortController();
    const deletion = bench.services.state.delete(
      { ...writeOf(0), expectedVersion: 0 },
      term.signal,
    );
    term.abort();
    bench.image = imageWith(2);
    assert.equal(await bench.errorsOf(deletion), ["COORDINATOR_NOT_AVAILABLE"]);
    assert.is(bench.sent.length, 0);
  }
});

test("an empty group id is rejected without a call, and is not a failure", async () => {
  for (const leader of [1, 2]) {
    const bench = new Bench(leader);
    const { state, counts } = bench.services;
    const call = writeOf(0, { groupId: "" });
    for (const outcome of [state.summary(call), state.read(call)]) {
      assert.equal(await bench.errorsOf(outcome), ["INVALID_REQUEST"]);
    }
    assert.equal([bench.sent, bench.localCalls], [[], 0]);
    assert.equal([bench.warnings, counts.shareStateFailures], [[], 0]);
  }
});

test("a shutdown ends the retries at once", async () => {
  const bench = new Bench(-1);
  const startMs = bench.clock.monotonic();
  bench.clock.schedule(1000, () => bench.services.stop());
  assert.equal(await bench.write(writeOf(0)), ["COORDINATOR_NOT_AVAILABLE"]);
  assert.is(bench.clock.monotonic() - startMs, 1000);
  assert.equal(bench.warnings, []);
});

test.run();
