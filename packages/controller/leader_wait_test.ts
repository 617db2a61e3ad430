// What a node says while its quorum has no leader.

import { NO_NODE, type NodeId, nodeId } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { tellLeaderWaits } from "./leader_wait.ts";

const test = suite("leader_wait");

interface Given {
  readonly others: readonly number[];
  readonly failures: ReadonlyMap<NodeId, string>;
  /** When a leader is elected, in ms. */
  readonly leads: (nowMs: number) => boolean;
  readonly untilMs: number;
}

async function linesOf({ others, failures, leads, untilMs }: Given): Promise<string[]> {
  const clock = new SimulatedClock();
  const lines: string[] = [];
  const write = (text: unknown): void => {
    lines.push(`${clock.monotonic()} ${text}`);
  };
  const stopping = new AbortController();
  const told = tellLeaderWaits({
    leaderId: () => (leads(clock.monotonic()) ? nodeId(2) : NO_NODE),
    others: () => others.map(nodeId),
    failureOf: (id) => failures.get(id),
    clock,
    logger: { info: write, warn: write } as never,
    signal: stopping.signal,
  });
  await clock.runUntil(untilMs);
  stopping.abort();
  await clock.runFor(told);
  return lines;
}

test("a node names the voters that do not respond, until there is a leader", async () => {
  const failures = new Map([[nodeId(3), "Cannot connect to c:9093: refused"]]);
  const leads = (nowMs: number): boolean => nowMs > 40_000;
  assert.equal(await linesOf({ others: [2, 3], failures, leads, untilMs: 60_000 }), [
    "2000 Waiting for the controller quorum to elect a leader. " +
      "Voters that do not respond: 3 (Cannot connect to c:9093: refused)",
    "32000 Waiting for the controller quorum to elect a leader. " +
      "Voters that do not respond: 3 (Cannot connect to c:9093: refused)",
    "42000 Controller 2 is the quorum leader; this node waited 42 s",
  ]);
});

test("a node that knows no voters says who should have told it", async () => {
  const failures = new Map([[NO_NODE, "Cannot connect to b:9093: no such host"]]);
  const [line] = await linesOf({ others: [], failures, leads: () => false, untilMs: 3000 });
  assert.match(line ?? "", /controller\.quorum\.bootstrap\.servers: Cannot connect to b:9093/);
});

test("an election is no wait", async () => {
  const leads = (nowMs: number): boolean => nowMs < 3000 || nowMs > 4500;
  assert.equal(await linesOf({ others: [2], failures: new Map(), leads, untilMs: 20_000 }), []);
});

test.run();
