// Coordinators come and go with the partitions that they keep their state in.

import type { Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import { OFFSETS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import { type CallOutcome, isRefused } from "../calls/refused.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import type { Replica } from "../replica/replica.ts";
import type { ShareStateClient } from "./share_state.ts";
import { clusterImage, partitionImage, testUuid } from "../testing/images.ts";
import {
  TALLY_SETTINGS,
  type TallyCommand,
  tallyFold,
  type TallyReply,
  type TallyTypes,
} from "../testing/tally_fold.ts";
import type { ReactorServices } from "../reactors/link/calls.ts";
import { routedOver } from "../reactors/link/routed.ts";
import { openPartition, simulatedWorld, type World } from "../testing/world.ts";
import { type DriverServices, noEffects } from "./driver.ts";
import type { CoordinatorKind } from "./kinds.ts";
import { OwnCoordinators, type OwnCoordinatorsOptions } from "./own_coordinators.ts";

const test = suite("coordinators/own_coordinators");

const TOPIC = "__tallies";
const ID = testUuid(1);
const KIND: CoordinatorKind<TallyTypes> = {
  keyType: 9,
  lookup: GROUPS.lookup,
  topic: { ...OFFSETS_TOPIC, name: TOPIC },
  fold: tallyFold,
  driver: noEffects,
  settings: () => TALLY_SETTINGS,
};

const CONFIG = configOf({});
const NO_LINKS = {} as BrokerLinks;

interface Bench {
  readonly world: World;
  readonly own: OwnCoordinators;
  open(partition: number, topic?: string): Promise<Replica>;
  pass(ms?: number): Promise<void>;
}

function optionsOf({ clock }: World): OwnCoordinatorsOptions {
  return {
    kinds: [KIND],
    config: () => CONFIG,
    clock,
    links: NO_LINKS,
    shareState: {} as ShareStateClient,
    transactions: { ask: async () => "NONE", isEnabled: () => true },
    warn: (message) => {
      throw new Error(message);
    },
  };
}

function bench(): Bench {
  const world = simulatedWorld();
  const own = new OwnCoordinators(optionsOf(world));
  return {
    world,
    own,
    async open(partition, topic = TOPIC) {
      const opened = await openPartition(world, { topic, topicId: ID, partition });
      own.roleChanged(opened);
      return opened;
    },
    pass: (ms = 10) => world.clock.runUntil(world.clock.monotonic() + ms),
  };
}

const at = (partition: number, topicId: Uuid = ID) => ({ topicId, partition });
const add = (name: string): TallyCommand => ({ type: "add", name, amount: 1 });

function toldOf(outcome: CallOutcome<object>): number | string {
  return isRefused(outcome) ? outcome.refused : (outcome as TallyReply).sum;
}

test("OwnCoordinators has one for each partition that it leads, after loading", async () => {
  const { own, open, pass, world } = bench();
  await open(0);
  assert.is(toldOf(await own.ask(at(0), add("a"))), "COORDINATOR_LOAD_IN_PROGRESS");
  await pass();
  assert.is(toldOf(await world.settle(own.ask(at(0), add("a")))), 1);
  assert.is(toldOf(await own.query(at(0), "a")), 1);
  assert.is(toldOf(await own.ask(at(1), add("a"))), "NOT_COORDINATOR");
});

test("OwnCoordinators has none for topics of other kinds", async () => {
  const { own, open, pass } = bench();
  await open(0, "orders");
  await pass();
  assert.is(toldOf(await own.query(at(0), "a")), "NOT_COORDINATOR");
});

test("OwnCoordinators.follow drops the state with the leadership, and loads it again", async () => {
  const { own, open, pass, world } = bench();
  const partition = await open(0);
  await pass();
  await world.settle(own.ask(at(0), add("a")));
  const waiting = own.ask(at(0), { type: "wait", name: "w" });
  partition.follow(partitionImage({ replicas: [1, 2], leader: 2, leaderEpoch: 1 }));
  own.roleChanged(partition);
  assert.is(toldOf(await world.settle(waiting)), "NOT_COORDINATOR");
  assert.is(toldOf(await own.query(at(0), "a")), "NOT_COORDINATOR");
  partition.follow(partitionImage({ leader: 1, leaderEpoch: 2 }));
  own.roleChanged(partition);
  await pass();
  assert.is(toldOf(await own.query(at(0), "a")), 1);
});

test("OwnCoordinators.follow keeps the state through a new epoch of the same leader", async () => {
  const { own, open, pass, world } = bench();
  const partition = await open(0);
  await pass();
  await world.settle(own.ask(at(0), add("a")));
  partition.follow(partitionImage({ leaderEpoch: 5 }));
  own.roleChanged(partition);
  assert.is(toldOf(await world.settle(own.ask(at(0), add("a")))), 2);
});

test("OwnCoordinators.queryAll asks those that serve, and tells of those that load", async () => {
  const { own, open, pass } = bench();
  await open(0);
  await open(1);
  await pass();
  const lost = await open(2);
  await open(3);
  lost.follow(partitionImage({ partition: 2, leader: 2, replicas: [1, 2], leaderEpoch: 1 }));
  own.roleChanged(lost);
  const answers = await own.queryAll(TOPIC, "a");
  assert.equal(answers.map(toldOf), [0, 0, "COORDINATOR_LOAD_IN_PROGRESS"]);
  assert.equal(await own.queryAll("__others", "a"), []);
});

test("OwnCoordinators.apply has topics forgotten that are gone, also while it loads", async () => {
  const { own, open, pass } = bench();
  const topics = ["kept", "gone"].map((name, i) => ({ name, id: testUuid(10 + i) }));
  own.apply(clusterImage({ topics }));
  await open(0);
  await pass();
  await open(1);
  own.apply(clusterImage({ topics: topics.slice(0, 1) }));
  await pass();
  const asked = [0, 1].map((partition) => own.query(at(partition), "without gone"));
  assert.equal((await Promise.all(asked)).map(toldOf), [1, 1]);
  assert.is(toldOf(await own.query(at(0), "without kept")), 0);
});

test("OwnCoordinators.see tells drivers of an image before the partitions follow it", () => {
  const { world } = bench();
  let seen: (() => ClusterImage) | undefined;
  const driver = ({ image }: DriverServices) => {
    seen = image;
    return noEffects<TallyTypes>();
  };
  const own = new OwnCoordinators({ ...optionsOf(world), kinds: [{ ...KIND, driver }] });
  const image = clusterImage({ topics: [{ name: "new", id: testUuid(10) }] });
  own.metadataChanged(image);
  assert.is(seen?.(), image);
});

test("OwnCoordinators.close lets everybody go, and opens nothing more", async () => {
  const { own, open, pass } = bench();
  await open(0);
  await pass();
  const waiting = own.ask(at(0), { type: "wait", name: "w" });
  own.close();
  assert.is(toldOf(await waiting), "NOT_COORDINATOR");
  await open(1);
  await pass();
  assert.is(toldOf(await own.query(at(1), "a")), "NOT_COORDINATOR");
});

test("routedOver asks the reactor that owns the partition, or all of them", async () => {
  const [one, other] = [bench(), bench()];
  await one.open(0);
  await other.open(1);
  await one.pass();
  await other.pass();
  const all = [one, other].map(({ own }) => ({ coordinators: own }) as unknown as ReactorServices);
  const owners = { own: 0, ownerOf: (_: unknown, partition: number) => partition % 2 };
  const { coordinators: routed } = routedOver(all, owners);
  await one.world.settle(routed.ask(at(0), add("a")));
  await other.world.settle(routed.ask(at(1), add("b")));
  const end = { producerId: 7, epoch: 1, coordinatorEpoch: 3 };
  const marker = { ...end, raisesEpoch: true, isCommit: true };
  assert.equal(await other.world.settle(routed.endTransaction(at(1), marker)), {});
  assert.is(toldOf(await routed.query(at(1), "end of 7")), 1);
  const asked = [routed.query(at(0), "a"), routed.query(at(1), "b"), routed.query(at(1), "a")];
  assert.equal((await Promise.all(asked)).map(toldOf), [1, 1, 0]);
  assert.equal((await routed.queryAll(TOPIC, "a")).map(toldOf), [1, 0]);
});

test.run();
