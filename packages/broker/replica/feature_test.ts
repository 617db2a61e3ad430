// The hooks that a feature receives from the replicas of a reactor.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type PartitionSketch, testTopic } from "../testing/images.ts";
import { type OwnedDraft, ownedPartitions } from "../testing/owned.ts";
import { type ReplicaFeature, ReplicaFeatures } from "./feature.ts";

const test = suite("replica/feature");

const TOPIC = testTopic().id;

function reactorWith(hooks: ReplicaFeature = {}, draft: OwnedDraft = {}) {
  const events: string[] = [];
  const features = new ReplicaFeatures();
  features.attach("recorder", {
    opened: () => void events.push("opened"),
    roleChanged: ({ role, leaderEpoch }) => void events.push(`${role} ${leaderEpoch}`),
    configured: ({ config }) => void events.push(`retention ${config.retentionMs}`),
    ...hooks,
  });
  const owned = ownedPartitions({ ...draft, features });
  const follow = (partition: PartitionSketch, configs = {}) =>
    owned.apply({ topics: [{ ...testTopic({ replicas: [1, 2], ...partition }), configs }] });
  return { ...owned, features, events, follow };
}

test("a feature sees each role and config of a replica, until it is gone", async () => {
  const { follow, apply, events, find } = reactorWith();
  await follow({ leader: 1, leaderEpoch: 0 });
  const replica = find(TOPIC);
  await follow({ leader: 1, leaderEpoch: 1 });
  await follow({ leader: -1, leaderEpoch: 2 });
  await follow({ leader: 2, leaderEpoch: 3 }, { "retention.ms": "5000" });
  await apply({ topics: [] });
  replica.leave();
  assert.equal(
    events.filter((event) => event !== "retention 604800000"),
    ["opened", "leader 0", "leader 1", "leaderless 2", "retention 5000", "follower 3", "gone 3"],
  );
});

test("an elected replica leads only when every feature lets it", async () => {
  const ready = { first: false, second: false };
  const { follow, features, events, find, partitions } = reactorWith({
    mayLead: () => ready.first,
  });
  features.attach("second", { mayLead: () => ready.second });
  await follow({ leader: 1, leaderEpoch: 4 });
  const replica = find(TOPIC);
  ready.first = true;
  replica.tryToLead();
  assert.is(replica.role, "elected");
  assert.is(replica.leaderId, 1, "the metadata is unchanged");
  assert.is(replica.log.epochs.latest, -1, "its epoch has not begun");
  assert.not.ok(partitions.isMovable(replica));
  ready.second = true;
  replica.tryToLead();
  assert.equal(events, ["opened", "elected 4", "leader 4"]);
  assert.is(replica.log.epochs.latest, 4);
});

test("a feature that finishes late does not make a deposed or gone replica lead", async () => {
  let isReady = false;
  const { follow, find } = reactorWith({ mayLead: () => isReady });
  await follow({ leader: 1, leaderEpoch: 1 });
  await follow({ leader: 2, leaderEpoch: 2 });
  const replica = find(TOPIC);
  isReady = true;
  replica.tryToLead();
  assert.is(replica.role, "follower");
  replica.leave();
  await follow({ leader: 1, leaderEpoch: 3 });
  replica.tryToLead();
  assert.is(replica.role, "gone");
});

test("a feature's state moves with the replica, which keeps leading", async () => {
  const adopted: unknown[] = [];
  const from = reactorWith({ handOver: () => ({ verified: 7 }) });
  const to = reactorWith(
    { mayLead: () => false, adopt: (_, state) => void adopted.push(state) },
    { world: from.world, directories: from.directories, owns: () => false },
  );
  await from.follow({ leader: 1 });
  await to.follow({ leader: 1 });
  await from.world.settle(from.find(TOPIC).log.flush());
  const handover = from.partitions.release(from.find(TOPIC));
  assert.ok(handover);
  to.partitions.adopt(structuredClone(handover));
  assert.equal(from.events, ["opened", "leader 0", "gone 0"]);
  assert.equal(to.events, ["leader 0"]);
  assert.equal(adopted, [{ verified: 7 }]);
});

test("a late feature catches up, or is closed if its reactor is stopping", async () => {
  const { follow, features, partitions } = reactorWith();
  await follow({ leader: 2 });
  const events: string[] = [];
  const attach = (name: string) => {
    const feature: ReplicaFeature = {
      roleChanged: ({ role }) => void events.push(`${name} ${role}`),
      close: () => void events.push(`${name} closed`),
    };
    features.attach(name, feature, partitions.all());
  };
  attach("late");
  features.close();
  attach("later");
  await features.stop();
  assert.equal(events, ["late follower", "late closed", "later closed"]);
});

test.run();
