// The endpoint lists for interactive queries, as members that follow the endpoint epoch see them.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { imageWith } from "../../../testing/groups/consumer_bench.ts";
import {
  holding,
  StreamsBench,
  type StreamsFields,
  topologyOf,
} from "../../../testing/groups/streams_bench.ts";

const test = suite("streams endpoints");

const at = (host: string): StreamsFields => ({ userEndpoint: { host, port: 1 } });

/** Returns a function that sends a member's heartbeat. It returns null if the list is current. */
function follower(bench: StreamsBench, memberId: string): () => string[] | null {
  let endpointInformationEpoch = -1;
  return () => {
    const { reply } = bench.beat(memberId, { endpointInformationEpoch });
    endpointInformationEpoch = reply?.endpointInformationEpoch ?? -1;
    const listed = reply?.partitionsByUserEndpoint?.map(({ userEndpoint, activePartitions }) => {
      const lists = activePartitions.map(({ topic, partitions }) => `${topic}${partitions}`);
      return [userEndpoint.host, ...lists].join(" ");
    });
    return listed ?? null;
  };
}

test("the list comes once, with the caller last and without partitions that a topic lacks", () => {
  const bench = new StreamsBench();
  bench.image = imageWith({ t: 4, u: 1 });
  const topology = topologyOf({ s: { sourceTopics: ["t", "u"] } });
  bench.joinPair({ ...at("x"), topology }, { ...at("y"), topology });
  const next = follower(bench, "a");
  assert.equal(next(), ["y t2,3", "x t0,1 u0"]);
  assert.is(next(), null);
});

test("a task in transit is listed under its future owner", () => {
  const bench = new StreamsBench();
  bench.joinAs("a", at("x"));
  bench.joinAs("b", at("y"));
  const next = follower(bench, "a");
  assert.equal(next(), ["y t2,3", "x t0,1"]);
  bench.beat("a", holding([0, 1]));
  assert.is(next(), null);
});

test("all members learn that an endpoint has left, although their own tasks stay", () => {
  const bench = new StreamsBench();
  bench.image = imageWith({ t: 1, l: 1 });
  bench.joinAs("a", at("x"));
  bench.joinAs("b", at("y"));
  const next = follower(bench, "a");
  assert.equal(next(), ["y", "x t0"]);
  bench.leave("b");
  assert.equal(next(), ["x t0"]);
});

test("a static member returns with another endpoint: all learn it, and no task moves", () => {
  const bench = new StreamsBench();
  bench.joinPair({ ...at("x"), instanceId: "i" }, at("y"));
  const next = follower(bench, "b");
  next();
  bench.beat("a", { memberEpoch: -2, instanceId: "i" });
  bench.joinAs("c", { ...at("z"), instanceId: "i", processId: "p-a" });
  assert.equal(next(), ["z t0,1", "y t2,3"]);
  assert.is(bench.describe().groupEpoch, 3);
});

test("a new coordinator does not repeat the endpoint epochs of the previous one", () => {
  const bench = new StreamsBench();
  bench.joinAs("a", at("x"));
  bench.joinAs("b");
  const next = follower(bench, "b");
  next();
  bench.beat("a", holding([0, 1]));
  bench.restart();
  assert.equal(next(), ["x t0,1"]);
});

test.run();
