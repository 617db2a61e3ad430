// Plants each kind of extension state in a running cluster, and runs the rollback check.

import { ZERO_UUID } from "@odradek/base";
import { unwrap } from "@odradek/client";
import type { StateAddress } from "@odradek/metadata/extensions/keys";
import {
  plantedRecord,
  STATE_SAMPLES,
  stateSample,
} from "@odradek/metadata/testing/extension_samples";
import { assessChange } from "@odradek/operations/assessment/assess";
import type { ProposedChange } from "@odradek/operations/assessment/change";
import { readMigrationFacts } from "@odradek/operations/migrate/facts";
import { migrationStatus } from "@odradek/operations/migrate/status";
import { planFailover } from "@odradek/operations/mirroring/cutover";
import { readLinkHealth } from "@odradek/operations/mirroring/health";
import { planLink } from "@odradek/operations/mirroring/links";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "./scenario.ts";
import { AUTHORIZER, isBetweenSites, PARTITION, type Site, TOPIC, WITH_STORE } from "./site.ts";

const test = suite("rollback check");
const scenario = scenariosOf(test);

async function plant(site: Site, address: StateAddress, text: string | null): Promise<void> {
  const controllers = site.nodes.machines.map(({ program }) => program?.controller);
  const active = controllers.find((one) => one?.isActive);
  assert.ok(active);
  await active.decide(() => ({ records: [plantedRecord(address, text)], reply: undefined }));
  await site.pass(50);
}

async function statusOf({ client }: Site) {
  return migrationStatus(await readMigrationFacts({ brokers: client }, []), "kafka");
}

async function blockersOf(site: Site): Promise<string[]> {
  return (await statusOf(site)).blockers.map(({ code }) => code);
}

async function deleteKey({ admin }: Site, { resource, resourceName: name, key }: StateAddress) {
  const type = resource === "cluster" ? "broker" : resource;
  (await admin.alterConfigs([{ type, name, unset: [key] }])).forEach(unwrap);
}

scenario("each kind of state has the effect that its row declares", {}, async (a) => {
  for (const sample of STATE_SAMPLES) {
    const { rollback } = sample.kind;
    await plant(a, sample, sample.text);
    const { blockers, warnings } = await statusOf(a);
    const expected = rollback.effect === "blocks" ? [rollback.remedy] : [];
    assert.equal(
      blockers.map(({ remedy }) => remedy),
      expected,
      sample.name,
    );
    if (rollback.effect === "warns") {
      assert.ok(
        warnings.some(({ remedy }) => remedy === rollback.remedy),
        sample.name,
      );
    }
    await plant(a, sample, null);
  }
});

scenario("each unreadable state blocks until a client deletes it", {}, async (a) => {
  for (const sample of STATE_SAMPLES.filter(({ kind }) => kind.ifUnreadable)) {
    await plant(a, sample, "?");
    await a.pass(5000);
    assert.ok((await blockersOf(a)).includes("unreadable-state"), sample.name);
    await deleteKey(a, sample);
    await a.eventually(async () => assert.equal(await blockersOf(a), [], sample.name));
  }
});

scenario("a mirror keeps its records through the repair of its state", {}, async (a, b) => {
  assert.match((await planLink(b.context, "a", {})).warnings.join(), "blocks a rollback to Kafka");
  await a.produce("ab");
  await b.mirror(a);
  await b.catchUp(a);
  const link = { ...stateSample("link"), key: "odradek.mirroring.link.a" };
  await plant(b, link, '{"version":2}');
  await assertFails(b.mirror(a), /has version 2/);
  await deleteKey(b, link);
  await b.mirror(a);
  await a.produce("c");
  await assertIdentical(a, b);
  await plant(b, stateSample("mirror"), "?");
  await assertFails(b.produce("x"), /read-only mirror/);
  await assertFails(b.resync(), /Cannot read the config/);
  await assertFails(b.promote(), /Cannot read the config/);
  await b.reports(/has a problem: Cannot read the config/);
  await a.produce("y");
  await b.pass(5000);
  await deleteKey(b, stateSample("mirror"));
  await b.eventually(() => b.produce("d"));
  assert.is(await b.readCommitted(), "abcd");
});

scenario("the mirrors of a lost link are reported, and need no source", {}, async (a, b) => {
  await a.produce("ab");
  await b.mirror(a);
  await b.catchUp(a);
  await plant(b, { ...stateSample("link"), key: "odradek.mirroring.link.a" }, null);
  assert.is((await readLinkHealth(b.client))[0]?.state, "failing");
  const { warnings } = await statusOf(b);
  assert.match(warnings.map(({ message }) => message).join(), /orders-0.*link a were deleted/);
  await assertFails(b.promote(), /were deleted/);
  await assertFails(b.alter("resume"), /were deleted/);
  await assertFails(b.alter("delete"), /still mirrors/);
  (await a.admin.deleteTopics([TOPIC])).forEach(unwrap);
  await a.createTopic();
  assert.match((await planLink(b.context, "a", {})).obstacles.join(), "has none of the topics");
  a.world.network.sever(isBetweenSites);
  await b.admin.alterGroupOffsets("readers", [{ ...PARTITION, offset: 6 }]);
  const plan = await planFailover(b.context, { link: "a" });
  await b.failOver();
  assert.is((await b.admin.listGroupOffsets("readers"))[0]?.offset, 2);
  assert.match(plan.warnings.join(), /orders-0.* for open transactions or shared producer ids/);
  await b.eventually(() => b.produce("c"));
  assert.is(await b.readCommitted(), "abc");
  await b.alter("delete");
  await b.eventually(async () => assert.equal(await readLinkHealth(b.client), []));
});

const OPEN = { ...AUTHORIZER, "super.users": "User:admin", "allow.everyone.if.no.acl.found": true };

scenario(
  "configs that the user may not read are a blocker",
  { a: { settings: OPEN } },
  async (a) => {
    const grant = {
      principal: "User:ANONYMOUS",
      operation: "describe",
      permission: "allow",
    } as const;
    (await a.admin.createAcls([{ resourceType: "topic", resourceName: TOPIC, ...grant }])).forEach(
      unwrap,
    );
    await a.eventually(async () => assert.equal(await blockersOf(a), ["hidden-topics"]));
    const { reasons, downtime } = await statusOf(a);
    assert.is(reasons.filter((one) => one.includes("This user may not")).length, 1);
    assert.match(downtime[0]?.remedy ?? "", /three controllers, or accept an outage/);
    await plant(a, stateSample("copySource"), "point 1");
    assert.match((await statusOf(a)).reasons.join(), "logs of 1 topic (<unauthorized-1>)");
  },
);

scenario("only the change that tiers a topic warns", { a: { settings: WITH_STORE } }, async (a) => {
  const configs = { "remote.storage.enable": "true" };
  const assess = async (change: ProposedChange) => {
    const { consequences } = await assessChange(a.client, change, { isPreview: false });
    return consequences.map(({ kind, needsOverride }) => ({ kind, needsOverride }));
  };
  const alterConfig = [{ type: "topic", name: TOPIC, set: configs }] as const;
  const warning = { kind: "blocks-rollback", needsOverride: false };
  assert.equal(await assess({ createTopic: [{ name: "new", configs }] }), [warning]);
  assert.equal(await assess({ alterConfig }), [warning]);
  await a.configure(configs);
  await a.pass(1000);
  assert.equal(await assess({ alterConfig, createTopic: [{ name: "new" }] }), []);
});

scenario("a failover of a halted mirror warns of the source's records", {}, async (a, b) => {
  await b.mirror(a);
  await b.catchUp(a);
  (await a.admin.deleteTopics([TOPIC])).forEach(unwrap);
  await a.createTopic();
  await b.reports(/halted/);
  await assertFails(
    b.promote(),
    /only this cluster has.*mirror resync.*only the source has.*mirror failover/,
  );
  const { warnings } = await planFailover(b.context, { link: "a" });
  assert.match(warnings.join(), /source may be available.*mirror resync a --topic orders/);
  await a.createTopic("other");
  await b.mirror(a, { topicPattern: "other" });
  await b.pass(1000);
  await assertFails(b.resync(), /--exclude-topics.*only the source has/);
});

scenario("an old voter beside a mirror is unhealthy, but blocks no restart", {}, async (a) => {
  const facts = await readMigrationFacts({ brokers: a.client }, []);
  const controller = a.nodes.machines[0]?.program?.controller;
  assert.ok(controller && facts?.snapshot.quorum);
  const identity = { controllerId: 9, incarnationId: ZERO_UUID, zkMigrationReady: false };
  const record = {
    type: "RegisterControllerRecord",
    ...identity,
    endPoints: [],
    features: [],
  } as const;
  await controller.decide(() => ({ records: [record], reply: undefined }));
  const { quorum } = facts.snapshot;
  // A running voter would replace the planted registration, so only the snapshot has this one.
  const voters = quorum.voters.flatMap((one) => [one, { ...one, id: 9 }]);
  const findingsWith = async (current: typeof quorum): Promise<string> => {
    const read = await readMigrationFacts({ brokers: a.client }, []);
    const snapshot = { ...facts.snapshot, quorum: current };
    const { blockers, warnings } = migrationStatus(read && { ...read, snapshot }, "odradek");
    assert.equal(blockers, []);
    return warnings.flatMap(({ code, message }) => (code === "old-voter" ? message : [])).join();
  };
  assert.is(await findingsWith({ ...quorum, voters }), "");
  await plant(a, stateSample("mirror"), stateSample("mirror").text);
  assert.match(
    await findingsWith({ ...quorum, voters }),
    "9 must not be a voter while topic orders",
  );
  assert.is(await findingsWith(quorum), "");
});

test.run();
