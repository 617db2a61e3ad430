// `odradek streams-application-reset` on an embedded broker.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { unwrap } from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { lines, ToolsBench } from "./bench.ts";
import { ConsumerMember } from "./members.ts";

const test = suite("streams-application-reset");

const RESET = "streams-application-reset --application-id app";

test("a stopped application is reset; a dry run or an error changes nothing", async () => {
  await using b = await ToolsBench.start();
  const member = await b.streamsApplication("app");
  const reset = `${RESET} --input-topics in --intermediate-topics out`;
  assert.match(await b.run(`${reset} --force`), /^Streams group 'app' is still active.*exit 1/s);
  await member.leave();
  assert.match(await b.run(`${reset} --internal-topics out`), /^out in --internal-topics is not/);
  assert.match(await b.run(`${reset} --to-latest --shift-by 1`), /^Use only one of/);
  assert.match(await b.run(`${RESET} --to-latest`), /^--to-latest requires --input-topics/);
  const text = lines(
    "Reset-offsets for input topics [in]",
    "Seek-to-end for intermediate topics [out]",
    "Following input topics offsets will be reset to (for consumer group app)",
    "Topic: in Partition: 0 Offset: 0",
    "Topic: in Partition: 1 Offset: 0",
    "Following intermediate topics offsets will be reset to end (for consumer group app)",
    "Topic: out",
    "Done.",
    "Deleting inferred internal topics [app-r-repartition, app-s-changelog]",
    "Done.",
  );
  assert.is((await b.run(`${reset} --dry-run`)).replace(/^----Dry run .*\n/, ""), text);
  assert.equal([await b.offsets("app"), (await b.topics()).length], [["in-0=2", "in-1=4"], 4]);
  assert.is(await b.run(reset), text);
  assert.equal(await b.offsets("app"), ["in-0=0", "in-1=0", "out-0=0"]);
  assert.equal(await b.topics(), ["in", "out"]);
});

test("a reset of @odradek/streams needs all inputs, or --allow-partial", async () => {
  await using b = await ToolsBench.start();
  await (await b.streamsApplication("app")).leave();
  const commit = { partition: 0, offset: 0, metadata: "odradek-streams/1 {}" };
  const commits = ["in", "out", "app-r-repartition"].map((topic) => ({ ...commit, topic }));
  await b.admin.alterGroupOffsets("app", commits);
  const before = [await b.offsets("app"), await b.topics()];
  for (const [flags, problem] of [
    ["", "input in is omitted, input out is omitted"],
    [" --input-topics in", "input out is omitted"],
    [" --input-topics in --dry-run", "input out is omitted"],
    [" --input-topics in,out,typo --force", "topic typo does not exist"],
  ]) {
    const expected = new RegExp(`app: ${problem}\\. .*--input-topics in,out;.*exit 1`, "s");
    assert.match(await b.run(RESET + flags), expected);
  }
  assert.match(await b.run(`${RESET} --input-topics in,out --dry-run`), /Done\.\n$/);
  assert.equal([await b.offsets("app"), await b.topics()], before);
  await b.run(`${RESET} --input-topics in --allow-partial`);
  assert.equal(await b.topics(), ["in", "out"]);
});

test("--force removes members of classic and consumer groups, but not in a dry run", async () => {
  await using b = await ToolsBench.start();
  await new ConsumerMember(b.cluster, "app", "a").join("in");
  const count = async () =>
    unwrap((await b.admin.describeGroups(["app"])).get("app")).members.length;
  const reset = `${RESET} --input-topics in --to-offset 3`;
  assert.match(await b.run(reset), /^Consumer group 'app' is still active, with the members \[a /);
  await b.run(`${reset} --force --dry-run`);
  assert.is(await count(), 1);
  assert.equal(JSON.parse(await b.run(`${reset} --force --json`)).removedMembers, ["a"]);
  assert.equal([await count(), await b.offsets("app")], [0, ["in-0=3", "in-1=3"]]);
  await b.joinClassic("app");
  assert.is(await count(), 1);
  assert.match(await b.run(`${RESET} --force`), /^Force deleting .*Skipping seek.*Done\.\n$/s);
  assert.is(await count(), 0);
});

test("topics of the user and of an application with a longer id are kept", async () => {
  await using b = await ToolsBench.start();
  await b.streamsApplication("app-eu");
  const kept = ["app-events", "app-input-changelog", "apple-s-changelog"];
  const joined = "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic";
  await b.admin.createTopics([...kept, joined, "app-s-changelog"].map((name) => ({ name })));
  const text = await b.run(`${RESET} --input-topics app-input-changelog,nosuch`);
  assert.match(text, /not found, skipping them\nTopic: nosuch\n.*may belong to app-eu.*exit 1/s);
  const others = ["app-eu-r-repartition", "app-eu-s-changelog"];
  assert.equal(await b.topics(), [...others, ...kept, "in", "out"]);
  await b.run(`${RESET} --internal-topics app-eu-r-repartition`);
  assert.equal(await b.topics(), [others[1], ...kept, "in", "out"]);
});

test("--from-file resets only the input topics, and a failed commit deletes nothing", () =>
  inTemporaryDirectory(async (directory) => {
    await using b = await ToolsBench.start();
    await (await b.streamsApplication("app")).leave();
    const file = join(directory, "offsets.csv");
    await writeFile(file, "in,0,1\nout,0,0\n");
    const reset = `${RESET} --input-topics in --from-file ${file}`;
    b.broker.refuse("OffsetCommit", "GROUP_AUTHORIZATION_FAILED");
    assert.match(await b.run(reset), "exit 1");
    assert.is((await b.topics()).length, 4);
    await b.run(reset);
    assert.equal([await b.offsets("app"), (await b.topics()).length], [["in-0=1", "in-1=4"], 2]);
  }));

test.run();
