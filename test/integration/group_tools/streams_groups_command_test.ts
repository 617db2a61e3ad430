// `odradek streams-groups` on an embedded broker. Column widths are those of Kafka 4.4's tool.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { lines, ToolsBench } from "./bench.ts";
import { StreamsMember } from "./members.ts";

const test = suite("streams-groups");

const ALL_TOPICS = ["app-r-repartition", "app-s-changelog", "in", "out"];
const RESET = "streams-groups --reset-offsets --group app";

test("--list and --describe show states, tasks and lag", async () => {
  await using b = await ToolsBench.start();
  await b.streamsApplication("app");
  await b.admin.alterGroupOffsets("classic", [{ topic: "in", partition: 0, offset: 1 }]);
  // The default topology reads a topic that does not exist.
  await new StreamsMember(b.cluster, "broken", "m").heartbeat();
  assert.is(await b.run("streams-groups --list"), lines("app", "broken"));
  assert.is(
    await b.run("streams-groups --list --state notready"),
    lines("GROUP           STATE", "broken          NotReady"),
  );
  assert.is(
    await b.run("streams-groups --describe --all-groups"),
    lines(
      "GROUP           TOPIC             PARTITION  OFFSET-LAG",
      "app             app-r-repartition 0          0",
      "app             app-r-repartition 1          0",
      "app             in                0          3",
      "app             in                1          1",
    ),
  );
  const describe = "streams-groups --describe --group app";
  assert.match(await b.run(`${describe} --verbose`), /^app +in +0 +2 +- +5 +3 {14}$/m);
  assert.is(
    await b.run(`${describe} --members`),
    lines(
      "GROUP           MEMBER          PROCESS         CLIENT-ID       ASSIGNMENTS",
      "app             m               p-m             client          ACTIVE: 0:[0,1]; 1:[0,1]; ",
    ),
  );
  assert.match(
    await b.run(`${describe} --members --verbose`),
    /TOPOLOGY-EPOCH MEMBER .*\napp +\d+ +0 +m +streams +\d+ .*; TARGET-ACTIVE: 0:\[0,1\]; 1:/,
  );
  assert.match(await b.run(`${describe} --state`), /\napp +\S+ \(1\) +sticky {10}Stable {20}1\n$/);
  const [state] = JSON.parse(await b.run(`${describe} --state --json`)).groups;
  assert.equal(state.subtopologies[1].changelogTopics, ["app-s-changelog"]);
  assert.match(await b.run("streams-groups --describe --group classic"), /not a streams.*exit 1/s);
});

test("all records count as lag where no offset is committed", async () => {
  await using b = await ToolsBench.start();
  await (await b.streamsApplication("app")).leave();
  const deleted = await b.run("streams-groups --delete-offsets --group app --input-topic in:0");
  assert.match(deleted, /^Request succeeded .*\nin +0 +Successful +\n$/s);
  assert.match(await b.run("streams-groups --describe --group app"), /in +0 +5\n.*no active/s);
  await b.run("streams-groups --delete-offsets --group app --all-input-topics");
  assert.equal(await b.offsets("app"), []);
});

test("--reset-offsets changes nothing in a dry run, while active, or on an error", async () => {
  await using b = await ToolsBench.start();
  const member = await b.streamsApplication("app");
  const all = `${RESET} --all-input-topics --to-earliest --delete-all-internal-topics`;
  assert.match(await b.run(`${all} --execute`), /the current state is Stable\..*exit 1/s);
  await member.leave();
  assert.match(await b.run(all), /Dry run.*also deletes the topics app-r-repartition, app-s/s);
  const execute = `${RESET} --to-earliest --execute --input-topic`;
  assert.match(await b.run(`${execute} out`), /does not read topic out.*exit 1/s);
  assert.match(await b.run(`${execute} in --delete-internal-topic out`), /out is not an internal/);
  assert.equal([await b.offsets("app"), await b.topics()], [["in-0=2", "in-1=4"], ALL_TOPICS]);
});

test("--reset-offsets commits offsets, and deletes only the requested topics", async () => {
  await using b = await ToolsBench.start();
  await (await b.streamsApplication("app")).leave();
  assert.is(
    await b.run(`${RESET} --input-topic in:1 --shift-by -1 --execute`),
    lines(
      "",
      "GROUP                          TOPIC                          PARTITION  NEW-OFFSET     ",
      "app                            in                             1          3              ",
    ),
  );
  assert.equal([await b.offsets("app"), await b.topics()], [["in-0=2", "in-1=3"], ALL_TOPICS]);
  const all = `${RESET} --all-input-topics --to-earliest --execute --export`;
  assert.is(await b.run(`${all} --delete-internal-topic app-s-changelog`), "in,0,0\nin,1,0\n\n");
  assert.equal(await b.topics(), ["app-r-repartition", "in", "out"]);
  assert.not.match(await b.run(`${all} --delete-all-internal-topics`), "exit");
  assert.equal(await b.topics(), ["in", "out"]);
});

test("--delete keeps active groups, other group types, and topics of the user", async () => {
  await using b = await ToolsBench.start();
  const member = await b.streamsApplication("app", ["app-s-changelog", "custom"]);
  await b.admin.alterGroupOffsets("classic", [{ topic: "in", partition: 0, offset: 1 }]);
  const remove = "streams-groups --delete --delete-all-internal-topics --group app";
  const failed = await b.run(`${remove} --group classic`);
  assert.match(failed, /'classic' .* GROUP_ID_NOT_FOUND.*'app' .* NON_EMPTY_GROUP.*exit 1/s);
  assert.equal([await b.offsets("classic"), (await b.topics()).length], [["in-0=1"], 5]);
  await member.leave();
  assert.match(
    await b.run(remove),
    lines(
      "Deletion of requested streams groups ('app') was successful.",
      "Deletion of associated internal topics of the streams groups ('app') was successful.",
    ),
  );
  assert.equal([await b.offsets("app"), await b.topics()], [[], ["custom", "in", "out"]]);
});

test("--delete reports topics that it could not delete", async () => {
  await using b = await ToolsBench.start();
  await (await b.streamsApplication("app")).leave();
  b.broker.refuse("DeleteTopics", "TOPIC_AUTHORIZATION_FAILED");
  const text = await b.run("streams-groups --delete --delete-all-internal-topics --all-groups");
  assert.match(text, /topic app-s-changelog: TOPIC_AUTHORIZATION_FAILED.*exit 1/s);
});

test("conflicting flags are rejected", async () => {
  await using b = await ToolsBench.start();
  const cases = [
    ["--list --describe", "exactly one action"],
    ["--delete --group a --dry-run", "--dry-run requires --reset-offsets"],
    ["--delete --group a --input-topic in", "--input-topic requires"],
    ["--delete-offsets --group a", "--input-topic or --all-input-topics"],
    ["--reset-offsets --group a --to-latest", "--input-topic or --all-input-topics"],
    ["--delete-offsets --group a --input-topic in --all-input-topics", "cannot be used with"],
    ["--list --state PreparingRebalance", "Invalid state list"],
  ] as const;
  for (const [flags, error] of cases) assert.match(await b.run(`streams-groups ${flags}`), error);
});

test.run();
