// `odradek groups`, the admin client and the report's group section, with consumer groups
// (KIP-848) and streams groups on an embedded broker.
// Runs in test:full.

import { systemClock } from "@odradek/base";
import { groupSteps } from "@odradek/operations/diagnosis/collect/group_steps";
import { reachCluster } from "@odradek/operations/diagnosis/collect/live_cluster";
import { BrokerRefused, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { lines, ToolsBench } from "./bench.ts";
import { ConsumerMember } from "./members.ts";

const test = suite("groups with the consumer protocol");

const OFFSET = { topic: "in", partition: 0, offset: 2 };

async function joined({ cluster }: ToolsBench, memberId: string): Promise<ConsumerMember> {
  const member = new ConsumerMember(cluster, "g", memberId);
  await member.join("in");
  return member;
}

function squeezed(text: string): string {
  return text.replaceAll(/ +/g, " ").replaceAll(" \n", "\n");
}

test("--describe shows offsets, epochs, and targets that differ during a rebalance", async () => {
  await using b = await ToolsBench.start();
  await (await joined(b, "a")).commit([OFFSET]);
  assert.is(
    squeezed(await b.run("groups --describe --group g")),
    lines(
      "",
      "GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID",
      "g in 0 2 5 3 a /127.0.0.1 client",
      "g in 1 - 5 - a /127.0.0.1 client",
    ),
  );
  await joined(b, "b");
  const state = squeezed(await b.run("groups --describe --group g --state --verbose"));
  assert.match(state, " uniform Reconciling 3 3 2\n\nWarning: Consumer group 'g' is rebalancing.");
  const members = squeezed(await b.run("groups --describe --group g --members --verbose"));
  assert.match(
    members,
    /TARGET-ASSIGNMENT\ng a \S+ client 2 2 in:0,1 3 in:\d\ng b .* 0 3 - 3 in:\d/,
  );
  const [group] = JSON.parse(await b.run("groups --describe --group g --members --json")).groups;
  const [, { memberEpoch, assignment, targetAssignment, isUpgraded }] = group.members;
  assert.equal([memberEpoch, assignment, targetAssignment.length, isUpgraded], [3, [], 1, true]);
});

test("--members --verbose shows which members of a migrating group are upgraded", async () => {
  await using b = await ToolsBench.start();
  await joined(b, "a");
  await b.joinClassic("g");
  const text = squeezed(await b.run("groups --describe --group g --members --verbose"));
  for (const line of [/ TARGET-ASSIGNMENT UPGRADED$/m, /^g a - .* true$/m, / old .* false$/m]) {
    assert.match(text, line);
  }
});

test("offsets are reset and deleted only when the group is empty", async () => {
  await using b = await ToolsBench.start();
  const member = await joined(b, "a");
  await member.commit([OFFSET]);
  const reset = "groups --reset-offsets --group g --all-topics --to-latest --execute";
  const remove = "groups --delete-offsets --group g --topic in";
  assert.match(await b.run(reset), /is inactive, but the current state is Stable\.\n.*exit 1/s);
  assert.match(await b.run(remove), /GROUP_SUBSCRIBED_TO_TOPIC.*exit 1/s);
  await member.leave();
  await b.run(reset);
  assert.equal(await b.offsets("g"), ["in-0=5", "in-1=5"]);
  assert.not.match(await b.run(remove), "exit");
  assert.equal(await b.offsets("g"), []);
});

test("--list and --all-groups leave streams groups alone", async () => {
  await using b = await ToolsBench.start();
  await (await b.streamsApplication("app")).leave();
  await (await joined(b, "a")).leave();
  assert.is(await b.run("groups --list"), "g\n");
  assert.match(await b.run("groups --list --type consumer,streams"), /app +Streams.*g +Consumer/s);
  assert.not.match(await b.run("groups --describe --all-groups"), "exit");
  assert.match(await b.run("groups --describe --group app"), /app is not a consumer group/);
  await b.run("groups --reset-offsets --all-groups --all-topics --to-latest --execute");
  assert.match(await b.run("groups --delete --all-groups"), "('g') was successful");
  assert.equal(await b.offsets("app"), ["in-0=2", "in-1=4"]);
});

test("describeGroups falls back only if the group is not a consumer group", async () => {
  await using b = await ToolsBench.start();
  await b.admin.alterGroupOffsets("classic", [OFFSET]);
  await joined(b, "a");
  const describe = async (id: string) => (await b.admin.describeGroups([id])).get(id);
  assert.is(unwrap(await describe("classic")).groupEpoch, undefined);
  b.broker.refuse("ConsumerGroupDescribe", "UNSUPPORTED_VERSION");
  assert.is(unwrap(await describe("classic")).state, "Empty");
  // Both APIs miss a group that is upgraded between the requests.
  b.broker.refuse("ConsumerGroupDescribe", "GROUP_ID_NOT_FOUND");
  assert.is(unwrap(await describe("g")).groupEpoch, 2);
  b.broker.refuse("ConsumerGroupDescribe", "TOPIC_AUTHORIZATION_FAILED");
  const denied = await describe("classic");
  assert.is(denied instanceof BrokerRefused && denied.error, "TOPIC_AUTHORIZATION_FAILED");
  assert.is(await b.run("groups --describe --group no"), lines("Group no not found.", "exit 1"));
});

test("the report describes groups of both types, with their lag", async () => {
  await using b = await ToolsBench.start();
  await (await b.streamsApplication("app")).leave();
  const member = await joined(b, "a");
  await member.commit([OFFSET]);
  await member.leave();
  const [step] = groupSteps(await reachCluster(b.cluster, b.broker.address), systemClock);
  let text = "";
  const save = async (_: string, content: unknown): Promise<void> => {
    for await (const part of content as AsyncIterable<string>) text += Buffer.from(part);
  };
  await unwrap(step).collect(save, new AbortController().signal, assert.unreachable);
  const groups = text.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line)));
  assert.equal(groups.map((one) => [one.type, one.error, one.members, one.offsets[0].lag]).sort(), [
    ["consumer", undefined, [], 3],
    ["streams", undefined, [], 3],
  ]);
});

test.run();
