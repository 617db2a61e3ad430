// Streams groups under random joins, failures and lost responses: tasks never have two owners, the
// group converges, and every compaction of its log loads to the same group.

import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP } from "../../testing/group_bench.ts";
import { imageWith } from "../../testing/groups/consumer_bench.ts";
import { compacted, loadedFrom } from "../../testing/groups/kafka_replay.ts";
import { holding, StreamsBench } from "../../testing/groups/streams_bench.ts";
import { groupOf } from "../state.ts";
import { describeStreamsGroup } from "./decide/describe.ts";
import { emptyStreamsGroup, type StreamsMember } from "./group.ts";
import { currentTasksRecord } from "./records.ts";
import { STREAMS_STORAGE } from "./storage.ts";

const test = suite("streams group storage");

/** A member as the application runs it. It releases tasks as soon as a response says so. */
interface Thread {
  id: string;
  readonly processId: string;
  readonly instanceId: string | null;
  epoch: number;
  active: readonly number[];
  standby: readonly number[];
}

class Application {
  readonly bench = new StreamsBench({ "group.streams.num.standby.replicas": "1" });
  readonly threads: Thread[] = ["p", "p", "q", "r"].map((processId, i) => {
    const instanceId = i % 2 === 0 ? null : `i${i}`;
    return { id: `m${i}`, processId, instanceId, epoch: 0, active: [], standby: [] };
  });

  beat(thread: Thread, isResponseLost = false): void {
    const { id, processId, instanceId, epoch: memberEpoch, active, standby } = thread;
    const owned = memberEpoch === 0 ? {} : holding(active, standby);
    const { reply } = this.bench.beat(id, { memberEpoch, processId, instanceId, ...owned });
    if (reply === undefined) return this.#drop(thread);
    if (isResponseLost) return;
    thread.epoch = reply.memberEpoch;
    if (!reply.activeTasks) return;
    thread.active = reply.activeTasks[0]?.partitions ?? [];
    thread.standby = reply.standbyTasks?.[0]?.partitions ?? [];
  }

  stop(thread: Thread): void {
    const { id, instanceId } = thread;
    this.#drop(thread);
    this.bench.beat(id, { memberEpoch: instanceId === null ? -1 : -2, instanceId });
    thread.id = `${id}'`;
  }

  #drop(thread: Thread): void {
    Object.assign(thread, { epoch: 0, active: [], standby: [] });
  }

  checkOwners(): void {
    const active = this.threads.flatMap((thread) => thread.active);
    assert.is(new Set(active).size, active.length, "a task runs twice");
    const held = this.threads.flatMap(({ processId, active, standby }) =>
      [...active, ...standby].map((task) => `${processId} ${task}`),
    );
    assert.is(new Set(held).size, held.length, "a process opens a task twice");
  }

  /** Heartbeats until the sessions of abandoned members have ended. */
  settle(): void {
    for (let round = 0; round < 12; round++) {
      for (const thread of this.threads) {
        this.beat(thread);
        this.checkOwners();
      }
      if (round < 4) for (const thread of this.threads) if (thread.epoch === 0) this.stop(thread);
      this.bench.pass(1000);
    }
  }
}

const ACTIONS = ["beat", "beat", "beat", "beat", "lose", "stop", "restart"] as const;
const histories = fc.array(fc.tuple(fc.constantFrom(...ACTIONS), fc.nat(3)), {
  maxLength: 60,
  size: "max",
});

function run(history: readonly (readonly [(typeof ACTIONS)[number], number])[]): Application {
  const application = new Application();
  application.bench.image = imageWith({ t: 6, l: 6 });
  for (const [action, i] of history) {
    const thread = application.threads[i] as Thread;
    if (action === "restart") application.bench.restart();
    else if (action === "stop") application.stop(thread);
    else application.beat(thread, action === "lose");
    application.checkOwners();
  }
  application.settle();
  return application;
}

const describe = (log: readonly GroupRecord[]) =>
  describeStreamsGroup(loadedFrom(log), { type: "describeStreamsGroup", groupId: TEST_GROUP });

test("no task has two owners, and the group converges with a standby for each", async () => {
  const property = fc.property(histories, (history) => {
    const { bench, threads } = run(history);
    assert.is(bench.describe().groupState, "Stable");
    for (const role of ["active", "standby"] as const) {
      assert.equal(threads.flatMap((thread) => thread[role]).sort(), [0, 1, 2, 3, 4, 5]);
    }
  });
  await fc.assert(property, { seed: 1071, numRuns: 100 });
});

test("a log that is compacted up to any offset loads to the same group", async () => {
  const property = fc.property(histories, fc.nat(), fc.boolean(), (history, at, drops) => {
    const { bench } = run(history);
    const log = compacted(bench.log, at % (bench.log.length + 1), drops);
    assert.equal(describe(log), describe(bench.log));
    assert.equal(describe(log).members, bench.describe().members);
  });
  await fc.assert(property, { seed: 1071, numRuns: 30 });
});

test("a task that a compacted log shows with two owners is withheld until both release it", () => {
  const bench = new StreamsBench();
  bench.joinPair();
  const { current } = bench.streams.members.get("b") as StreamsMember;
  const duplicate = currentTasksRecord({ groupId: TEST_GROUP, memberId: "a" }, current);
  bench.state = loadedFrom([...bench.log, duplicate]);
  bench.leave("b");
  assert.is(bench.joinAs("c").tasks, "|");
  assert.is(bench.beat("a", holding([])).tasks, "0,1|");
  assert.is(bench.beat("c").tasks, "2,3|");
});

test("a streams group wins over the classic group whose tombstone compaction has removed", () => {
  const bench = new StreamsBench();
  const [memberId = ""] = bench.stable({});
  bench.ask(bench.leaveCommand({ memberId }));
  bench.joinPair();
  const log = bench.log.filter(({ type, value }) => type !== "GroupMetadata" || value !== null);
  assert.is(groupOf(loadedFrom(log), "streams", TEST_GROUP)?.members.size, 2);
  assert.is(describe(log).groupState, "Stable");
});

test("tasks without assignment epochs, as Kafka 4.1 wrote them, get the member epoch", () => {
  const value = {
    memberEpoch: 7,
    previousMemberEpoch: 6,
    state: 1,
    activeTasks: [{ subtopologyId: "s", partitions: [3], assignmentEpochs: [] }],
    standbyTasks: [],
    warmupTasks: [],
    activeTasksPendingRevocation: [],
    standbyTasksPendingRevocation: [],
    warmupTasksPendingRevocation: [],
  };
  const key = { groupId: "g", memberId: "a" };
  const record = { type: "StreamsGroupCurrentMemberAssignment", key, version: 0, value } as const;
  const group = STREAMS_STORAGE.apply(emptyStreamsGroup("g"), record);
  assert.is(group?.members.get("a")?.current.assigned.active.get("s")?.get(3), 7);
});

test.run();
