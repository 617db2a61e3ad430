// Planted bugs fit the files that they are planted in; one that does not is refused. Whether they
// are caught is for `scripts/run.ts simulate --planted` to show; one is here.
// Runs in test:full.

import { existsSync, readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GROUP_BUGS } from "../groups/planted_bugs.ts";
import { QUEUE_BUGS } from "../queues/planted_bugs.ts";
import { SeedProcess } from "../run/seed_process.ts";
import {
  CLUSTER_BUGS,
  CLUSTER_TERMS,
  CONTROLLER_BUGS,
  DURABILITY_BUGS,
  NODE_BUGS,
  RAFT_BUGS,
  REACTOR_BUGS,
  TIERING_BUGS,
  TRANSACTION_BUGS,
  RING_BUGS,
  UPKEEP_BUGS,
} from "./mod.ts";
import { filesOf, type PlantedBug, withBug } from "./planted_bug.ts";

const test = suite("planted bugs");

const ROOT = new URL("../../../", import.meta.url);
const BUG: PlantedBug = { name: "b", file: "f.ts", text: "x < 1", instead: "x < 2", caughtBy: [] };

function isThere(checker: string): boolean {
  const folders = [".", "control_plane", "network", "storage", "tiering"];
  return checker === "no_bugs" || checker === "age" ||
    folders.some((one) => existsSync(new URL(`../checkers/${one}/${checker}.ts`, import.meta.url)));
}

test("withBug replaces several texts, each in its file", () => {
  const more = [{ file: "g.ts", text: "z", instead: "zz" }, { ...BUG, text: "y", instead: "yy" }];
  const bug = { ...BUG, more };
  assert.equal(filesOf(bug), ["f.ts", "g.ts"]);
  assert.is(withBug(bug, "x < 1 y z"), "x < 2 yy z");
  assert.is(withBug(bug, "x < 1 y z", "g.ts"), "x < 1 y zz");
});

test("withBug replaces a text that is there once, and refuses any other", () => {
  assert.is(withBug(BUG, "if (x < 1) y();"), "if (x < 2) y();");
  assert.throws(() => withBug(BUG, "if (x < 3) y();"), /text is 0 times in "f.ts", not once/);
  assert.throws(() => withBug(BUG, "x < 1; x < 1"), /text is 2 times in "f.ts", not once/);
});

for (const bug of NODE_BUGS) {
  test(`planted bugs: ${bug.name} fits its file, and names checkers that there are`, () => {
    const source = readFileSync(new URL(bug.file, ROOT), "utf8");
    assert.is.not(withBug(bug, source), source);
    assert.ok(bug.caughtBy.length > 0);
    assert.equal(bug.caughtBy.filter((name) => !isThere(name)), []);
    assert.ok(existsSync(new URL(`test/simulation/planted/${bug.name}.ts`, ROOT)));
  });
}

const BUGS = [
  ...CLUSTER_BUGS,
  ...CLUSTER_TERMS,
  ...CONTROLLER_BUGS,
  ...DURABILITY_BUGS,
  ...REACTOR_BUGS,
  ...TIERING_BUGS,
  ...TRANSACTION_BUGS,
  ...UPKEEP_BUGS,
];

for (const bug of BUGS) {
  test(`planted bugs: ${bug.name} fits its files, and names checkers that there are`, () => {
    for (const file of filesOf(bug)) {
      const source = readFileSync(new URL(file, ROOT), "utf8");
      assert.is.not(withBug(bug, source, file), source);
    }
    assert.ok(bug.caughtBy.length > 0);
    assert.equal(bug.caughtBy.filter((name) => !isThere(name)), []);
  });
}

for (const bug of GROUP_BUGS) {
  test(`planted bugs: ${bug.name} fits its file, and names checkers of groups`, () => {
    const source = readFileSync(new URL(bug.file, ROOT), "utf8");
    assert.is.not(withBug(bug, source), source);
    const ofCommits = ["fenced_commit", "committed_offsets"];
    const known = ["single_owner", "membership", "convergence", ...ofCommits];
    assert.ok(bug.caughtBy.length > 0);
    assert.equal(bug.caughtBy.filter((name) => !known.includes(name)), []);
  });
}

for (const bug of QUEUE_BUGS) {
  test(`planted bugs: ${bug.name} fits its file, and names checkers of queues`, () => {
    const source = readFileSync(new URL(bug.file, ROOT), "utf8");
    assert.is.not(withBug(bug, source), source);
    const ofClients = ["responses", "sessions", "handlers"];
    const known = ["history", "deliveries", "start_offsets", "liveness", ...ofClients];
    assert.ok(bug.caughtBy.length > 0);
    assert.equal(bug.caughtBy.filter((name) => !known.includes(name)), []);
  });
}

for (const bug of RAFT_BUGS) {
  test(`planted bugs: ${bug.name} fits its file, and names what a quorum is held to`, () => {
    const source = readFileSync(new URL(bug.file, ROOT), "utf8");
    assert.is.not(withBug(bug, source), source);
    const known = ["promises", "invariants", "liveness"];
    assert.ok(bug.caughtBy.length > 0);
    assert.equal(bug.caughtBy.filter((name) => !known.includes(name)), []);
  });
}

for (const bug of RING_BUGS) {
  test(`planted bugs: ${bug.name} fits its files, and names what a ring is held to`, () => {
    for (const file of filesOf(bug)) {
      const source = readFileSync(new URL(file, ROOT), "utf8");
      assert.is.not(withBug(bug, source, file), source);
    }
    const known = ["order", "whole", "answers", "leases", "sleep", "stopped", "invariants"];
    assert.ok(bug.caughtBy.length > 0);
    assert.equal(bug.caughtBy.filter((name) => !known.includes(name)), []);
  });
}

test("SeedProcess runs lives of a quorum, and a bug of the core is caught", async () => {
  const seeds = new SeedProcess("raft", { bug: "committed_by_one_less" });
  const { failure } = await seeds.run(1);
  seeds.end();
  assert.is(failure?.checker, "promises");
  const clean = new SeedProcess("raft");
  assert.is((await clean.run(1)).failure, undefined);
  clean.end();
});

test("SeedProcess runs a seed with the bug in the code, and it is caught", async () => {
  const seeds = new SeedProcess("node", { bug: "acknowledged_before_sync" });
  const { failure } = await seeds.run(1);
  seeds.end();
  assert.is(failure?.checker, "acknowledged_and_synced");
});

test("SeedProcess runs seeds of a cluster, and a bug of replication is caught", async () => {
  const name = "high_watermark_by_leader_alone";
  const bug = CLUSTER_BUGS.find((one) => one.name === name);
  const seeds = new SeedProcess("cluster", { bug: name });
  const { failure } = await seeds.run(1);
  seeds.end();
  assert.ok(bug?.caughtBy.includes(failure?.checker ?? ""), failure?.message);
});

test("SeedProcess fails the seed if its process dies", async () => {
  const seeds = new SeedProcess("node", { bug: "a bug that nobody has written" });
  const { failure } = await seeds.run(1);
  seeds.end();
  assert.equal(failure, { checker: "process", message: "Its process ended with 1" });
});

test.run();
