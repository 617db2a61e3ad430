// Moves between log directories on simulated brokers under load.
// Runs in test:full.

import { nodeId } from "@odradek/base";
import {
  executeRebalance,
  readCancelPlan,
  readRebalancePlan,
} from "@odradek/operations/balance/rebalance";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { restore } from "../cluster/outages/backups.ts";
import { CONTROLLER } from "../scenarios/scripted_cluster.ts";
import { KB, MB, TOPIC } from "./loaded_cluster.ts";
import { DIRS, other, single, TwoDisks } from "./two_disks.ts";

const test = suite("moves between log directories");

const RATE = "replica.alter.log.dirs.io.max.bytes.per.second";

test("a move is throttled and described, and survives a restart", async () => {
  const nodes = await single(3, 3 * MB);
  const [from, to] = [nodes.home, other(nodes.home)];
  await nodes.configure({ [RATE]: `${100 * KB}` });
  nodes.startLoad();
  assert.is(await nodes.move(to), "NONE");
  await nodes.pass(10_000);
  const dirs = await nodes.run(nodes.cluster.admin.describeLogDirs(1));
  const [future] = dirs.find(({ path }) => path === to)?.replicas ?? [];
  assert.ok(future?.isFuture && future.lag > 0, "the copy is listed");
  assert.ok(future.sizeBytes >= 512 * KB && future.sizeBytes <= 2 * MB, `${future.sizeBytes}`);
  let left: string[] = [];
  const ended = () => void (left = nodes.entries().filter((path) => !path.endsWith("-delete")));
  nodes.machine(1).watchers.push({ ended });
  nodes.machine(1).stop();
  await nodes.until("it has stopped", () => left.length > 0);
  assert.equal(left.sort(), [`${from}/${TOPIC}-0`, `${to}/${TOPIC}-0-future`].sort());
  await nodes.until("it has moved", () => nodes.home === to, 120_000);
  await nodes.settled();
  await nodes.verify();
});

test("a cancellation, a full destination and a deletion of the topic end a move", async () => {
  const nodes = await single(4, 3 * MB);
  const [from, to] = [nodes.home, other(nodes.home)];
  await nodes.configure({ [RATE]: `${100 * KB}` });
  const begin = async (): Promise<void> => {
    assert.is(await nodes.move(to), "NONE");
    await nodes.pass(2000);
    assert.is(nodes.entries().length, 2);
  };
  await begin();
  assert.is(await nodes.move(from), "NONE");
  await nodes.settled();
  await begin();
  const free = nodes.machine(1).disk.faults.fill(to);
  await nodes.settled();
  free();
  assert.is(nodes.home, from);
  await nodes.verify();
  await nodes.pass(30_000);
  await begin();
  await nodes.run(nodes.cluster.admin.deleteTopics([TOPIC]));
  await nodes.until("nothing is left", () => nodes.entries().length === 0);
});

test("a destination that hangs during the switch does not hold writes for long", async () => {
  const nodes = await single(5, KB);
  const [machine, from] = [nodes.machine(1), nodes.home];
  machine.endangerData();
  let release: (() => void) | undefined;
  machine.watchers.push({
    operation(operation, path) {
      if (operation === "rename" && /future$/.test(path)) {
        release ??= machine.disk.faults.hang(other(from));
      }
    },
  });
  await nodes.move(other(from));
  await nodes.until("it hangs", () => release !== undefined);
  // The node sends no heartbeats while a disk hangs, so this looks at the replica's write queue.
  const written = nodes
    .replica(1, TOPIC)
    ?.holdWrites()
    .then(() => true);
  assert.is(await nodes.within(Promise.resolve(written), 5000), undefined);
  assert.is(await nodes.within(Promise.resolve(written), 6000), true);
  nodes.startLoad();
  release?.();
  await nodes.settled();
  assert.is(nodes.home, from);
  await nodes.verify();
  machine.crash("power loss");
  await nodes.verify();
});

test("cordoned and unknown directories are rejected, and a new replica obeys a hint", async () => {
  const nodes = await TwoDisks.start(6, [1, 2]);
  await nodes.fill([[1], [1]], KB);
  assert.is(await nodes.move("/c"), "LOG_DIR_NOT_FOUND");
  await nodes.configure({ "cordoned.log.dirs": other(nodes.home) });
  await nodes.pass(2000);
  assert.is(await nodes.move(other(nodes.home)), "INVALID_REPLICA_ASSIGNMENT");
  assert.is(await nodes.move("/b", { node: 2 }), "REPLICA_NOT_AVAILABLE");
  const reassignment = { topic: TOPIC, partition: 0, replicas: [1, 2] };
  await nodes.run(nodes.cluster.admin.alterReassignments([reassignment]));
  await nodes.until("it is there", () => nodes.entries(2).join() === `/b/${TOPIC}-0`);
});

test("a cordon and its removal are in effect when AlterConfigs responds", async () => {
  const nodes = await TwoDisks.start(6, [1]);
  const { admin, clock } = nodes.cluster;
  const startMs = clock.monotonic();
  const key = "cordoned.log.dirs";
  const cordonedAfter = async (change: object) => {
    await admin.alterConfigs([{ type: "broker", name: "1", ...change }]);
    const image = nodes.machine(CONTROLLER).program?.controller.image;
    return image?.brokers.get(nodeId(1))?.cordonedDirectories?.length;
  };
  assert.is(await nodes.run(cordonedAfter({ set: { [key]: "*" } })), 2);
  assert.is(await nodes.run(cordonedAfter({ set: { [key]: "/b" } })), 1);
  assert.is(await nodes.run(cordonedAfter({ unset: [key] })), 0);
  assert.ok(clock.monotonic() - startMs < 2000, "no response waited for the limit");
});

test("balance empties a cordoned directory, and then plans nothing", async () => {
  const nodes = await TwoDisks.start(7, [1]);
  await nodes.fill(Array(6).fill([1]), 128 * KB);
  await nodes.configure({ "cordoned.log.dirs": "/a" });
  await nodes.pass(2000);
  nodes.startLoad();
  const plan = await nodes.run(readRebalancePlan(nodes.context(), {}));
  assert.ok((plan.brokers[0]?.before.bytesPerSecond ?? 0) > 500, "the writes are measured");
  const result = await nodes.run(executeRebalance(nodes.context(), plan, { concurrency: 1 }));
  assert.equal(result, { moved: 0, movedBetweenDirectories: 3 });
  assert.equal(await nodes.throttles([1]), []);
  assert.ok(nodes.entries().every((path) => path.startsWith("/b/")));
  assert.equal((await nodes.run(readRebalancePlan(nodes.context(), {}))).steps, []);
  await nodes.verify();
});

test("balance is blocked if a cordoned directory cannot be emptied", async () => {
  const nodes = await single(8, 2 * MB);
  const { faults } = nodes.machine(1).disk;
  faults.limit(other(nodes.home), faults.usedBytes(other(nodes.home)) + MB);
  await nodes.configure({ "cordoned.log.dirs": nodes.home });
  const { obstacles } = await nodes.run(readRebalancePlan(nodes.context(), { goals: ["disks"] }));
  assert.match(obstacles.join(), `log directory "${nodes.home}" of broker 1: 1 partition`);
});

test("a move that cannot fit is abandoned before it fills its destination", async () => {
  const nodes = await TwoDisks.start(7, [1], { "odradek.disk.reserve.bytes": 256 * KB });
  await nodes.fill([[1], [1]], 2 * MB);
  const to = other(nodes.home);
  const { faults } = nodes.machine(1).disk;
  faults.limit(to, faults.usedBytes(to) + 2 * MB);
  await nodes.pass(6000);
  await nodes.move(to);
  await nodes.pass(10_000);
  assert.match(nodes.lines.join("\n"), /Cannot move replica .* too little free space/);
  assert.not.match(nodes.lines.join("\n"), /below the reserve/);
});

test("a second run removes the throttle of moves that have completed meanwhile", async () => {
  const nodes = await single(7, 2 * MB);
  await nodes.configure({ "cordoned.log.dirs": nodes.home });
  const plan = () => nodes.run(readRebalancePlan(nodes.context(), {}));
  const abort = new AbortController();
  const options = { throttleBytesPerSecond: 100 * KB };
  const first = executeRebalance(nodes.context(abort.signal), await plan(), options).catch(String);
  await nodes.pass(3000);
  abort.abort("interrupted");
  assert.is(await nodes.run(first), "interrupted");
  await nodes.settled();
  const removal = `Remove ${RATE} from node 1`;
  const cancel = await nodes.run(readCancelPlan(nodes.context()));
  assert.equal(cancel.steps, ["End the balance of the cluster", removal]);
  const second = await plan();
  assert.equal(second.steps, ["Take over the unfinished balance of the cluster", removal]);
  await nodes.run(executeRebalance(nodes.context(), second, options));
  assert.equal(await nodes.throttles([1]), []);
});

const UNFINISHED_MOVES = {
  async "is suspended"(nodes: TwoDisks): Promise<() => void> {
    await nodes.configure({ [RATE]: `${10 * KB}` });
    await nodes.move(other(nodes.home));
    await nodes.pass(2000);
    return () => undefined;
  },
  async "was abandoned after the rename of its copy"(nodes: TwoDisks): Promise<() => void> {
    const [machine, to] = [nodes.machine(1), other(nodes.home)];
    let isRenamed = false;
    let heal: (() => void) | undefined;
    machine.watchers.push({
      operation(operation, path) {
        if (isRenamed) heal ??= machine.disk.faults.fail(to);
        isRenamed ||= operation === "rename" && path.endsWith("future");
      },
    });
    await nodes.move(to);
    await nodes.pass(3000);
    nodes.startLoad();
    await nodes.pass(10_000);
    await nodes.verify();
    return () => heal?.();
  },
};

for (const [state, begin] of Object.entries(UNFINISHED_MOVES)) {
  test(`replacing the source disk of a move that ${state} loses no record`, async () => {
    const nodes = await TwoDisks.start(3, [1, 2]);
    await nodes.fill([[1, 2]], 2 * MB);
    await nodes.pass(6000);
    const [machine, from] = [nodes.machine(1), nodes.home];
    machine.endangerData();
    const heal = await begin(nodes);
    nodes.crash(2, { isLost: true });
    await nodes.pass(8000);
    machine.unsupervise();
    machine.stop();
    await nodes.until("it has stopped", () => !machine.hasProcess, 120_000);
    await nodes.pass(5000);
    heal();
    restore(machine.disk, from, []);
    await nodes.start(1);
    await nodes.pass(5000);
    await nodes.start(2);
    await nodes.pass(15_000);
    assert.is((await nodes.snapshot()).partitions[0]?.leader, null);
    await nodes.run(nodes.cluster.admin.electLeaders("unclean", [{ topic: TOPIC, partition: 0 }]));
    await nodes.pass(15_000);
    assert.is((await nodes.snapshot()).partitions[0]?.leader, 2);
    await nodes.verify();
  });
}

for (const seed of [1, 2]) {
  test(`random moves amid crashes and moves between reactors, seed ${seed}`, async () => {
    const settings = { "odradek.reactors": 3, "min.insync.replicas": 2 };
    const nodes = await TwoDisks.start(seed, [1, 2, 3], settings);
    await nodes.fill(
      [
        [1, 2, 3],
        [2, 3, 1],
        [3, 1, 2],
      ],
      64 * KB,
    );
    nodes.startLoad(30);
    const random = nodes.world.chance();
    for (let round = 1; round <= 120; round++) {
      const node = 1 + random.below(3);
      if (nodes.machine(node).program !== undefined) {
        await nodes.move(DIRS[random.below(2)] as string, { node, partition: random.below(3) });
      }
      if (round % 20 === 0) nodes.machine(node).crashAfter(1 + random.below(100), "power loss");
      await nodes.pass(random.below(500));
    }
    for (const id of [1, 2, 3]) nodes.machine(id).disarm();
    await nodes.verify();
    const count = (pattern: RegExp) => nodes.details.filter((line) => pattern.test(line)).length;
    assert.ok(count(/^Moved replica/) > 20 && count(/^Moved \d+ partition/) > 5);
    await nodes.until("all replicas are identical", () => {
      const logs = [1, 2, 3].map((id) => nodes.replica(id, TOPIC)?.log.sizeBytes ?? -id);
      return new Set(logs).size === 1 && [1, 2, 3].every((id) => nodes.entries(id).length === 3);
    });
  });
}

test("replicas are created in the directory that was requested before their topic", async () => {
  const settings = { "odradek.reactors": 3, "odradek.reactor.lazy.start.enable": false };
  const nodes = await TwoDisks.start(1, [1], settings);
  const replicas = Array.from({ length: 17 }, () => [1]);
  for (const partition of replicas.keys()) {
    assert.is(await nodes.move("/b", { partition }), "UNKNOWN_TOPIC_OR_PARTITION");
  }
  await nodes.fill(replicas, 1);
  assert.equal(nodes.entries().sort(), replicas.map((_, i) => `/b/${TOPIC}-${i}`).sort());
});

test.run();
