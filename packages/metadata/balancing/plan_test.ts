// The planner on clusters that are built for one goal each.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { applied, broker, bytesOf, MB, striped, topic, withDisks } from "../testing/balancing.ts";
import { planBalance, planBalanceInSteps } from "./plan.ts";
import type { BalanceInput, BalancePlan, BrokerLoad } from "./types.ts";
import { brokerSpace } from "./volumes.ts";

const test = suite("planBalance");

const brokers = (count: number) => Array.from({ length: count }, (_, i) => broker(i + 1));
const inRacks = (racks: string) => [...racks].map((rack, i) => broker(i + 1, { rack }));
const after = (plan: BalancePlan, key: keyof BrokerLoad) => plan.brokers.map((b) => b.after[key]);
const copied = ({ moves }: BalancePlan) => moves.reduce((sum, { bytes }) => sum + bytes, 0);
const tens = (count: number, replicas: (partition: number) => number[]) =>
  topic("t", { count, replicas, sizeBytes: () => 10 * MB });

function directoryBytes(input: BalanceInput, id: number): number[] {
  const { directories = [] } = input.brokers.find((one) => one.id === id) ?? {};
  return directories.map(({ replicas }) => bytesOf(replicas) / MB);
}

test("a new broker gets its share of every topic, and of the leaders", () => {
  const partitions = [100, 10, 0].flatMap((size) =>
    topic(`t${size}`, { count: 12, replicas: striped(3, 3), sizeBytes: () => size * MB }),
  );
  const input = { brokers: brokers(4), partitions };
  const plan = planBalance(input);
  assert.equal(after(plan, "leaders"), [9, 9, 9, 9]);
  const moved = applied(input, plan).partitions.filter(({ replicas }) => replicas.includes(4));
  const counts = [...Map.groupBy(moved, (one) => one.topic).values()].map((some) => some.length);
  assert.ok(counts.length === 3 && counts.every((n) => n >= 8 && n <= 9), `${counts}`);
});

test("bytes count where the numbers of replicas are already equal", () => {
  const empty = topic("empty", { count: 6, replicas: (p) => [p % 2 === 0 ? 1 : 3] });
  const plan = planBalance({ brokers: brokers(3), partitions: [...tens(3, () => [2]), ...empty] });
  assert.equal(after(plan, "bytes"), [10 * MB, 10 * MB, 10 * MB]);
  assert.equal(after(plan, "replicas"), [3, 3, 3]);
  assert.is(copied(plan), 20 * MB);
});

test("a difference within the tolerance moves nothing", () => {
  const partitions = tens(100, (p) => [p < 54 ? 1 : 2]);
  assert.equal(planBalance({ brokers: brokers(2), partitions }).moves, []);
  assert.ok(planBalance({ brokers: brokers(2), partitions }, { tolerance: 0.05 }).moves.length > 0);
});

test("a limit on the moves yields partial plans that add up to a balanced cluster", () => {
  let input: BalanceInput = { brokers: brokers(2), partitions: tens(100, () => [1]) };
  const plans = [0, 1, 2].map(() => {
    const plan = planBalance(input, { maxMoves: 20 });
    input = applied(input, plan);
    return [plan.moves.length, plan.isPartial];
  });
  assert.equal(plans, [
    [20, true],
    [20, true],
    [8, false],
  ]);
});

test("one huge partition does not drive the small ones off its broker", () => {
  const huge = topic("huge", { count: 1, replicas: () => [1], sizeBytes: () => 1e6 * MB });
  const partitions = [...huge, ...tens(90, striped(3, 1))];
  assert.equal(planBalance({ brokers: brokers(3), partitions }).moves, []);
});

test("two replicas are exchanged where no single move helps", () => {
  const sizeBytes = (p: number) => (p < 2 ? 60 : 40) * MB;
  const partitions = topic("t", { count: 4, replicas: (p) => [p < 2 ? 1 : 2], sizeBytes });
  const plan = planBalance({ brokers: brokers(2), partitions });
  assert.equal(after(plan, "bytes"), [100 * MB, 100 * MB]);
});

test("busy partitions are spread while bytes stay even", () => {
  const bytesPerSecond = (p: number) => (p % 3 === 0 ? 10 * MB : 0);
  const sizeBytes = () => 10 * MB;
  const partitions = topic("t", { count: 9, replicas: striped(3, 1), sizeBytes, bytesPerSecond });
  const plan = planBalance({ brokers: brokers(3), partitions });
  assert.equal(after(plan, "bytesPerSecond"), [10 * MB, 10 * MB, 10 * MB]);
  assert.equal(after(plan, "bytes"), [30 * MB, 30 * MB, 30 * MB]);
});

test("the leaders of busy partitions are spread without copying", () => {
  const bytesPerSecond = (p: number) => (p % 3 === 0 ? 10 * MB : 0);
  const partitions = topic("t", { count: 9, replicas: striped(3, 3), bytesPerSecond });
  const input = { brokers: brokers(3), partitions };
  const plan = planBalance(input);
  const busy = applied(input, plan).partitions.filter((one) => one.bytesPerSecond > 0);
  assert.equal(busy.map(({ replicas }) => replicas[0]).sort(), [1, 2, 3]);
  assert.equal(after(plan, "leaders"), [3, 3, 3]);
});

test("leadership passes through a third broker where two share no partition", () => {
  const partitions = topic("t", { count: 6, replicas: (p) => (p < 4 ? [1, 2] : [2, 3]) });
  const plan = planBalance({ brokers: brokers(3), partitions }, { goals: ["leaders"] });
  assert.equal(after(plan, "leaders"), [2, 2, 2]);
  assert.equal(after(plan, "replicas"), [4, 6, 2]);
});

test("partitions with one replica move where reordering cannot even out the leaders", () => {
  const single = topic("single", { count: 8, replicas: () => [1], sizeBytes: () => 10 * MB });
  const input = { brokers: brokers(3), partitions: [...single, ...tens(8, () => [2, 3])] };
  const plan = planBalance(input);
  assert.equal(after(plan, "leaders").toSorted(), [5, 5, 6]);
  assert.equal(after(plan, "replicas"), [8, 8, 8]);
  assert.equal(planBalance(applied(input, plan)).moves, []);
  assert.is(copied(planBalance(input, { goals: ["leaders"] })), 0);
});

test("a replica must fit on one disk, not only on all disks of a broker together", () => {
  const huge = topic("huge", { count: 1, replicas: () => [1], sizeBytes: () => 550 * MB });
  const drain = (otherBytes: readonly number[]): BalancePlan => {
    const disks = otherBytes.map((bytes) => ({ totalBytes: 1000 * MB, otherBytes: bytes * MB }));
    const input = withDisks({ brokers: brokers(2), partitions: huge }, () => disks);
    return planBalance(input, { drain: [1], goals: [] });
  };
  assert.is(drain([600, 590]).unplaceable.length, 1);
  assert.equal(
    drain([600, 200]).directoryMoves.map(({ from, to }) => [from, to]),
    [[null, "/d1"]],
  );
});

test("a strict fill limit leaves replicas on a dead broker rather than fill the others", () => {
  const disks = () => [{ totalBytes: 780 * MB }];
  const input = withDisks({ brokers: brokers(4), partitions: tens(80, striped(4, 3)) }, disks);
  const plan = planBalance(input, { drain: [4], goals: [], isFillLimitStrict: true });
  assert.equal(after(plan, "bytes"), [620 * MB, 620 * MB, 620 * MB, 540 * MB]);
  assert.is(plan.unplaceable.length, 54);
});

test("a replica leaves a rack that has two", () => {
  const plan = planBalance({ brokers: inRacks("aabc"), partitions: tens(1, () => [1, 2, 3]) });
  assert.equal(plan.moves[0]?.to.toSorted().slice(1), [3, 4]);
});

test("a new broker in one of three racks shares only the load of that rack", () => {
  const plan = planBalance({ brokers: inRacks("abca"), partitions: tens(12, striped(3, 3)) });
  assert.equal(after(plan, "replicas"), [6, 12, 12, 6]);
  assert.equal(after(plan, "leaders"), [3, 3, 3, 3]);
  assert.is(copied(plan), 60 * MB);
});

test("cordoned and unavailable brokers receive nothing, and their partitions stay", () => {
  for (const state of ["cordoned", "unavailable"] as const) {
    const partitions = tens(12, (p) => (p < 2 ? [1, 3] : [1]));
    const plan = planBalance({ brokers: [...brokers(2), broker(3, { state })], partitions });
    assert.equal(after(plan, "replicas"), [6, 6, 2]);
    assert.ok(plan.moves.every(({ partition }) => partition >= 2));
  }
});

test("under-replicated and reassigning partitions stay", () => {
  const partitions = tens(8, () => [1, 2]).map((one) =>
    one.partition % 2 === 0 ? { ...one, isr: [1] } : { ...one, isReassigning: true },
  );
  assert.equal(planBalance({ brokers: brokers(4), partitions }).moves, []);
});

test("selected topics are evened out by themselves", () => {
  const other = topic("other", { count: 8, replicas: () => [2], sizeBytes: () => 99 * MB });
  const partitions = [...tens(4, () => [1]), ...other];
  const plan = planBalance({ brokers: brokers(2), partitions }, { topics: ["t"] });
  assert.equal(after(plan, "replicas"), [2, 10]);
});

test("draining moves only that broker's replicas, also if it is dead or unregistered", () => {
  const partitions = tens(12, striped(4, 3)).map((one) => ({
    ...one,
    isr: one.isr.filter((id) => id !== 4),
  }));
  for (const rest of [[broker(4, { state: "unavailable" })], []]) {
    const input = { brokers: [...brokers(3), ...rest], partitions };
    const plan = planBalance(input, { drain: [4], goals: [] });
    assert.equal(after(plan, "replicas"), [12, 12, 12, 0]);
    assert.equal(after(plan, "leaders"), [4, 4, 4, 0]);
    assert.is(copied(plan), 90 * MB);
  }
});

test("a required move also replaces a replica on another cordoned broker", () => {
  const all = [broker(1), broker(2, { state: "cordoned" }), broker(3), broker(4)];
  const plan = planBalance({ brokers: all, partitions: tens(1, () => [1, 2]) }, { drain: [1] });
  assert.equal(plan.moves[0]?.to.toSorted(), [3, 4]);
});

test("a partition that cannot be drained stays, and the plan says why", () => {
  const reasons = (input: BalanceInput): string[] => {
    const plan = planBalance(input, { drain: [1], goals: [] });
    assert.equal(plan.moves, []);
    return plan.unplaceable.map(({ reason }) => reason);
  };
  assert.equal(reasons({ brokers: brokers(2), partitions: tens(1, () => [1, 2]) }), [
    "the replication factor 2 exceeds the number of available brokers, 1",
  ]);
  const single = { brokers: brokers(2), partitions: tens(1, () => [1]) };
  assert.equal(reasons(withDisks(single, () => [{ totalBytes: 100 * MB, otherBytes: 88 * MB }])), [
    "no available broker has enough free disk space for it",
  ]);
  const offline = single.partitions.map((one) => ({ ...one, isr: [] }));
  assert.equal(reasons({ ...single, partitions: offline }), ["it has no leader"]);
});

test("a higher replication factor adds replicas in other racks", () => {
  const input = { brokers: inRacks("aabbcc"), partitions: tens(12, striped(6, 1)) };
  const plan = planBalance(input, { replicationFactor: 3, goals: [] });
  for (const { from, to } of plan.moves) {
    assert.is(new Set(to.map((id) => Math.ceil(id / 2))).size, 3);
    assert.ok(to.includes(from[0] as number));
  }
  assert.equal(after(plan, "replicas"), [6, 6, 6, 6, 6, 6]);
});

test("a lower replication factor drops out-of-sync replicas first, and copies nothing", () => {
  const partitions = tens(9, striped(3, 3)).map((one) =>
    one.partition === 0 ? { ...one, isr: [2] } : one,
  );
  const plan = planBalance(
    { brokers: brokers(3), partitions },
    { replicationFactor: 1, goals: [] },
  );
  assert.equal(plan.moves[0]?.to, [2]);
  assert.equal(after(plan, "replicas"), [3, 3, 3]);
  assert.is(copied(plan), 0);
});

test("a nearly full broker is relieved, and is not filled again for the sake of bytes", () => {
  const input = withDisks({ brokers: brokers(2), partitions: tens(18, striped(2, 1)) }, (id) => [
    { totalBytes: (id === 1 ? 100 : 1000) * MB },
  ]);
  const plan = planBalance(input);
  assert.equal(after(plan, "bytes"), [80 * MB, 100 * MB]);
  assert.equal(planBalance(applied(input, plan)).moves, []);
});

test("log directories are filled in proportion to their size", () => {
  const disks = () => [{ totalBytes: 1000 * MB }, { totalBytes: 3000 * MB }];
  const input = withDisks({ brokers: brokers(1), partitions: tens(8, () => [1]) }, disks);
  assert.equal(directoryBytes(applied(input, planBalance(input)), 1), [20, 60]);
});

test("a cordoned log directory is emptied", () => {
  const disks = () => [true, false, false].map((isCordoned) => ({ totalBytes: 1e9, isCordoned }));
  const input = withDisks({ brokers: brokers(1), partitions: tens(8, () => [1]) }, disks);
  assert.equal(directoryBytes(applied(input, planBalance(input)), 1), [0, 40, 40]);
});

test("replicas that come to a broker are assigned a log directory, and are copied once", () => {
  const disks = (id: number) => Array.from({ length: id }, () => ({ totalBytes: 1e9 }));
  const input = withDisks({ brokers: brokers(2), partitions: tens(8, () => [1]) }, disks);
  const plan = planBalance(input);
  assert.equal(directoryBytes(applied(input, plan), 2), [20, 20]);
  assert.ok(plan.directoryMoves.every(({ from, bytes }) => from === null && bytes === 0));
});

test("directories on one volume do not count its space twice", () => {
  const replicas = [{ topic: "t", partition: 0, sizeBytes: 100, isFuture: false }];
  const first = { path: "/a", isCordoned: false, totalBytes: 1000, usableBytes: 400, replicas };
  const space = brokerSpace([first, { ...first, path: "/b", replicas: [] }]);
  assert.equal(space, { totalBytes: 1000, usedBytes: 600 });
});

test("planning work grows with the partitions, and each step does little of it", () => {
  const workOf = (count: number) => {
    let reads = 0;
    // Partitions with one replica on two brokers make replicas move for the sake of leaders.
    const partitions = [
      ...topic("single", { count, replicas: (p) => [1 + (p % 2)], sizeBytes: () => MB }),
      ...topic("wide", { count, replicas: striped(6, 3), sizeBytes: (p) => (1 + (p % 7)) * MB }),
    ].map(({ sizeBytes, ...partition }) => ({
      ...partition,
      get sizeBytes() {
        reads++;
        return sizeBytes;
      },
    }));
    const steps = planBalanceInSteps({ brokers: inRacks("abcabca"), partitions }, {});
    let [longest, before] = [0, 0];
    while (steps.next().done !== true)
      [longest, before] = [Math.max(longest, reads - before), reads];
    return { reads, longest };
  };
  const [few, many] = [workOf(200), workOf(2000)];
  assert.ok(many.reads < 20 * few.reads, `${few.reads} and ${many.reads} reads`);
  assert.ok(many.longest < 2 * few.longest, `${few.longest} and ${many.longest} in one step`);
});

test.run();
