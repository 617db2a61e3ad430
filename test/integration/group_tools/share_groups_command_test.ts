// `odradek share-groups` and the admin client on an embedded broker. Column widths are those of
// Kafka 4.4's tool.
// Runs in test:full.

import { BrokerRefused, unwrap } from "@odradek/client";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { lines, ToolsBench } from "./bench.ts";

const test = suite("share-groups");

const RESET = "share-groups --reset-offsets --group q";
const DESCRIBE = "share-groups --describe --group q";

function heartbeat({ cluster }: ToolsBench, memberEpoch: number, topics = ["in"]) {
  const request = { groupId: "q", memberId: "m", memberEpoch, subscribedTopicNames: topics };
  return cluster.ask("any", ShareGroupHeartbeat, request);
}

/** Joins group `q` as member `m`, and waits for an assignment of all the topics. */
async function join(b: ToolsBench, topics = ["in"]): Promise<void> {
  // Any request to the coordinator creates its topic.
  await b.admin.listShareGroupOffsets("q");
  await until("the member has its partitions", async () => {
    const { assignment } = await heartbeat(b, 0, topics);
    return assignment?.topicPartitions.length === topics.length;
  });
}

async function startOffsets({ admin }: ToolsBench): Promise<string> {
  const offsets = await admin.listShareGroupOffsets("q");
  return offsets.map((one) => `${one.topic}-${one.partition}=${one.startOffset}`).join(" ");
}

test("--list and --describe show states, members, start offsets and lag", async () => {
  await using b = await ToolsBench.start();
  await b.admin.alterShareGroupOffsets("idle", [{ topic: "in", partition: 1, offset: 2 }]);
  await b.admin.alterGroupOffsets("classic", [{ topic: "in", partition: 0, offset: 1 }]);
  await join(b, ["out", "in"]);
  assert.is(await b.run("share-groups --list"), lines("idle", "q"));
  assert.is(
    await b.run("share-groups --list --state stable"),
    lines("GROUP           STATE", "q               Stable"),
  );
  assert.is(
    await b.run("share-groups --describe --group idle"),
    lines(
      "",
      "GROUP           TOPIC           PARTITION  START-OFFSET  LAG",
      "idle            in              1          2             3",
    ),
  );
  assert.match(await b.run(`${DESCRIBE} --verbose`), /LEADER-EPOCH +START.*\nq +in +0 +- +- +-\n/);
  assert.match(
    await b.run(`${DESCRIBE} --members --verbose`),
    /#PARTITIONS +MEMBER-EPOCH +ASSIGNMENT\nq +m +\S+ +client +3 +3 +in:0,1;out:0\n$/,
  );
  assert.match(
    await b.run("share-groups --describe --all-groups --state"),
    /\nidle +\S+ +\(\d+\) +Empty +0\n.*\nq +\S+ +\(\d+\) +Stable +1\n.*'idle' has no active/s,
  );
  assert.equal(JSON.parse(await b.run("share-groups --describe --group idle --json")), {
    groups: [
      {
        group: "idle",
        offsets: [
          { topic: "in", partition: 1, startOffset: 2, leaderEpoch: 0, lag: 3, error: null },
        ],
      },
    ],
  });
  const [{ members }] = JSON.parse(await b.run(`${DESCRIBE} --members --json`)).groups;
  assert.equal([members[0].topics, members[0].assignment.length], [["in", "out"], 3]);
  assert.match(
    await b.run("share-groups --describe --group classic"),
    /not a share group.*exit 1/s,
  );
  assert.is(await b.run("groups --list"), "classic\n");
  assert.match(await b.run("groups --list --type"), /classic +Classic.*idle +Share.*q +Share/s);
});

test("--reset-offsets creates the group, and needs it to be empty", async () => {
  await using b = await ToolsBench.start();
  assert.is(
    await b.run(`${RESET} --topic in:1 --to-latest --dry-run`),
    lines(
      "",
      "GROUP           TOPIC           PARTITION  NEW-OFFSET",
      "q               in              1          5",
    ),
  );
  assert.is(await b.run("share-groups --list"), "");
  await b.run(`${RESET} --topic in --to-offset 3 --execute`);
  assert.is(await startOffsets(b), "in-0=3 in-1=3");
  await join(b, ["in", "out"]);
  assert.match(await b.run(`${RESET} --all-topics --to-earliest --execute`), /not empty.*exit 1/s);
  await heartbeat(b, -1);
  assert.is(
    await b.run(`${RESET} --all-topics --to-current --export --dry-run`),
    lines("in,0,3", "in,1,3", "out,0,0", ""),
  );
  await b.run(`${RESET} --all-topics --to-earliest --execute`);
  assert.is(await startOffsets(b), "in-0=0 in-1=0 out-0=0");
  const unknown = { topic: "in", partition: 7, offset: 0 };
  const outcome = (await b.admin.alterShareGroupOffsets("q", [unknown])).get(unknown);
  assert.is(outcome instanceof BrokerRefused && outcome.error, "UNKNOWN_TOPIC_OR_PARTITION");
});

test("--delete-offsets and --delete remove the state of an empty share group", async () => {
  await using b = await ToolsBench.start();
  await b.admin.alterGroupOffsets("classic", [{ topic: "in", partition: 0, offset: 1 }]);
  await b.run(`${RESET} --topic in --topic out --to-earliest --execute`);
  await join(b);
  assert.match(await b.run("share-groups --delete --group q"), /'q' .*NON_EMPTY_GROUP.*exit 1/s);
  await heartbeat(b, -1);
  const deleteOffsets = "share-groups --delete-offsets --group q --topic out";
  assert.is(
    await b.run(deleteOffsets),
    lines("", "TOPIC           STATUS", "out             Successful"),
  );
  assert.match(await b.run(deleteOffsets), /out +Error: .*no offsets.*exit 1/s);
  assert.is(await startOffsets(b), "in-0=0 in-1=0");
  assert.match(
    await b.run("share-groups --delete --group classic --group q"),
    /'classic' .*not a share group.*deleted successfully: 'q'/s,
  );
  assert.equal(await b.offsets("classic"), ["in-0=1"]);
  await join(b);
  assert.is(await startOffsets(b), "in-0=null in-1=null");
});

test("errors name a share group that is used as a consumer group", async () => {
  await using b = await ToolsBench.start();
  await b.run(`${RESET} --topic in --to-earliest --execute`);
  for (const command of [
    "groups --reset-offsets --group q --topic in --to-latest --execute",
    "streams-application-reset --application-id q --input-topics in",
  ]) {
    assert.match(await b.run(command), /"q" is not a consumer group.*share-groups.*exit 1/s);
  }
  assert.match(await b.run("groups describe q"), /share-groups describe q.*queues describe q/);
  assert.match(await b.run("consume --group q --topic in"), /join group "q".*another type/s);
  assert.is(await startOffsets(b), "in-0=0 in-1=0");
});

test("share.version is raised while the broker runs", async () => {
  await using b = await ToolsBench.start();
  await b.admin.updateFeatures([{ feature: "share.version", level: 0, way: "safe downgrade" }]);
  assert.match(await b.run(DESCRIBE), /features upgrade --feature share.version=2.*exit 1/s);
  await b.run("features upgrade --feature share.version=2");
  await join(b);
  assert.is(unwrap((await b.admin.describeShareGroups(["q"])).get("q")).state, "Stable");
});

test("flags that conflict are rejected", async () => {
  await using b = await ToolsBench.start();
  const table = [
    ["--list --describe", /exactly one action/],
    ["--reset-offsets --all-groups --all-topics --to-latest", /takes one --group/],
    ["--delete --group q --topic in", /use --delete-offsets/],
    ["--delete-offsets --group q --topic in:0", /whole topics/],
  ] as const;
  for (const [flags, message] of table) assert.match(await b.run(`share-groups ${flags}`), message);
});

test.run();
