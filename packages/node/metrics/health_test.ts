// Whether a node is alive and ready, and the words that say why not.

import type { QuorumGauge } from "@odradek/controller";
import { ThreadCounters } from "@odradek/network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  type BrokerCondition,
  type Condition,
  healthAnswer,
  liveness,
  MetadataLag,
  readiness,
  replicaHealth,
} from "./health.ts";

const test = suite("health");

const READY: BrokerCondition = {
  isRegistered: true,
  isFenced: false,
  isServing: true,
  appliedEndOffset: 1200,
  knownEndOffset: 1200,
  isBehind: false,
};

function reasonsOf(condition: Partial<Condition>): readonly string[] {
  const ready: Condition = { isStopping: false, controller: undefined, broker: READY };
  return readiness({ ...ready, ...condition }).reasons;
}

test("liveness names threads that have not moved for ten seconds", () => {
  const threads = new Map(["main", "quorum", "reactor-0"].map((name) => [
    name,
    new ThreadCounters(),
  ]));
  threads.get("main")?.beat(100_000, 0);
  threads.get("quorum")?.beat(88_000, 0);
  const { isWell, status, reasons } = liveness(threads, 100_000);
  assert.equal([isWell, status], [false, "stuck"]);
  assert.equal(reasons, ["thread quorum has made no progress for 12 s"]);
  assert.ok(liveness(threads, 97_000).isWell, "one that has not begun is not stuck");
});

test("readiness of a broker tells what it does instead", () => {
  const broker = (changes: Partial<BrokerCondition>) =>
    reasonsOf({ broker: { ...READY, ...changes } });
  assert.equal(broker({}), []);
  assert.equal(broker({ isRegistered: false }), [
    "broker: not registered with the controller yet",
  ]);
  const behind = { appliedEndOffset: 900, isBehind: true };
  const words = ["broker: catching up with the metadata (offset 900 of 1200)"];
  assert.equal(broker({ ...behind, isFenced: true }), words);
  assert.equal(broker(behind), words);
  assert.equal(broker({ isBehind: true }), [], "by now they have caught up");
  assert.equal(broker({ isFenced: true }), ["broker: fenced by the controller"]);
  assert.equal(
    broker({ isServing: false }),
    ["broker: logs are loaded, listeners are not open yet"],
  );
  assert.equal(reasonsOf({ isStopping: true }), ["the node is shutting down"]);
});

test("replicaHealth asks for replicas only when the node serves", () => {
  const ready = readiness({ isStopping: false, controller: undefined, broker: READY });
  const missing = "2 of 3 replicas are not in sync yet";
  assert.ok(replicaHealth(ready, () => undefined).isWell);
  const { status, reasons } = replicaHealth(ready, () => missing);
  assert.equal([status, reasons], ["starting", [`broker: ${missing}`]]);
  const stopping = readiness({ isStopping: true, controller: undefined, broker: READY });
  const never = (): string => assert.unreachable() as never;
  assert.is(replicaHealth(stopping, never), stopping);
});

test("readiness of a controller that joins by itself waits until it votes", () => {
  const of = (changes: Partial<Record<QuorumGauge, number>>): readonly string[] => {
    const values: Partial<Record<QuorumGauge, number>> = {
      leaderId: 1,
      appliedEndOffset: 9,
      highWatermark: 9,
      endOffset: 9,
      ...changes,
    };
    const value = (name: QuorumGauge): number => values[name] ?? 0;
    return reasonsOf({ broker: undefined, controller: { state: "observer", value } });
  };
  assert.equal(of({ isJoining: 1 }), ["controller: not among the voters yet"]);
  const words = ["controller: catching up with the metadata (offset 5 of 9)"];
  assert.equal(of({ isJoining: 1, appliedEndOffset: 5 }), words);
  assert.equal(of({ isJoining: 1, wasCaughtUp: 1 }), []);
});

test("healthAnswer is JSON, and 503 where something is the matter", () => {
  const who = { node: 1, addresses: ["a:9092"] };
  const told = { status: "starting", reasons: ["a", "b"] };
  const { status, text } = healthAnswer({ isWell: false, ...told }, who);
  assert.equal([status, JSON.parse(String(text))], [503, { ...told, ...who }]);
  assert.is(healthAnswer({ isWell: true, status: "ok", reasons: [] }, who).status, 200);
});

test("MetadataLag is long when what was there a second ago is not applied", () => {
  const lag = new MetadataLag();
  lag.look(0, 10, 12);
  lag.look(900, 11, 15);
  assert.not.ok(lag.isLong(900));
  assert.ok(lag.isLong(1100));
  lag.look(1200, 12, 16);
  assert.not.ok(lag.isLong(1300), "what came later has not been there as long");
  lag.look(1400, 16, 16);
  assert.not.ok(lag.isLong(9000));
});

test.run();
