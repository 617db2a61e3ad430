// What `reassign-partitions` takes, and what it makes of it.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Admin, BrokerRefused, type ReplicaMove } from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { directoryMoves, directoryText, moveDirectories } from "./directory_moves.ts";
import { actionOf, type ReassignFlags } from "./flags.ts";
import { readPlacements, readTopics } from "./placement.ts";
import { copyingOf } from "./throttles.ts";
import { requiredToCancel, requiredToExecute } from "./unresponsive.ts";

const test = suite("reassign");

const quiet = new MemoryTerminal();

test("actionOf wants one action, and the flags that go with it", () => {
  const file = { reassignmentJsonFile: "f" };
  assert.is(actionOf({ execute: true, ...file, throttle: 1, wait: true, json: true }), "execute");
  assert.is(actionOf({ execute: true, ...file, replicaAlterLogDirsThrottle: 1 }), "execute");
  assert.is(actionOf({ generate: true, brokerList: "1" }), "generate");
  const wrong: [ReassignFlags, RegExp][] = [
    [{}, /^Command must include exactly one action: --generate, --execute, --verify, /],
    [{ list: true, cancel: true, ...file }, /exactly one action/],
    [{ execute: true }, /^Missing required argument "\[reassignment-json-file\]"$/],
    [{ list: true, throttle: 1 }, /^Option "\[throttle\]" can't be used with action "\[list\]"$/],
  ];
  for (const [flags, message] of wrong) assert.throws(() => actionOf(flags), message);
});

test("readPlacements takes a reassignment or a proposal, and says what is wrong with others", () =>
  inTemporaryDirectory(async (directory) => {
    const path = join(directory, "plan.json");
    const read = async (content: unknown) => {
      await writeFile(path, JSON.stringify(content));
      return await readPlacements(path, quiet).catch((error: Error) => error.message);
    };
    const one = { topic: "t", partition: 0, replicas: [2, 1] };
    const placed = [{ ...one, logDirs: ["any", "any"] }];
    assert.equal(await read({ version: 1, partitions: [one] }), placed);
    assert.equal(await read({ current: {}, proposed: { partitions: [one] } }), placed);
    const wrong: [unknown, RegExp][] = [
      [null, /the document is null; expected an object/],
      [{ partitions: [] }, /partitions is \[\]; expected at least one partition$/],
      [{ version: 2, partitions: [one] }, /version is 2; expected 1$/],
      [{ version: "1", partitions: [one] }, /version is "1"; expected an integer without quotes$/],
      [{ partitions: [one, one] }, /partitions\[1\] is .* but partitions\[0\] is also t-0$/],
      [{ partitions: [{ ...one, replicas: [] }] }, /replicas is \[\]; expected at least one/],
      [{ partitions: [{ ...one, replicas: [1, 1] }] }, /\[1,1\]; expected each broker at most/],
      [{ partitions: [{ ...one, replicas: ["1"] }] }, /partitions\[0\]\.replicas\[0\] is "1"; /],
      [{ partitions: [{ ...one, log_dirs: ["any"] }] }, /log_dirs is \["any"\]; .* each replica$/],
    ];
    for (const [content, message] of wrong) assert.match(String(await read(content)), message);
  }));

test("readTopics takes a list of topics", () =>
  inTemporaryDirectory(async (directory) => {
    const path = join(directory, "topics.json");
    await writeFile(path, '{"version":1,"topics":[{"topic":"a"},{"topic":"b"},{"topic":"a"}]}');
    assert.equal(await readTopics(path, quiet), ["a", "b"]);
    await writeFile(path, '{"topics":["a"]}');
    const error = await readTopics(path, quiet).catch(String);
    assert.match(String(error), /topics\[0\] is "a"; expected an/);
  }));

test("copyingOf has what moves already, from where it came", () => {
  const at = (partition: number, replicas: readonly number[]) => ({
    topic: "t",
    partition,
    replicas,
  });
  const copying = copyingOf({
    wanted: [at(0, [2, 3]), at(1, [4, 1])],
    current: [at(0, [1, 2]), at(1, [3, 1, 2])],
    moving: [
      { ...at(1, [3, 1, 2]), adding: [3], removing: [2] },
      { ...at(7, [5, 6]), adding: [6], removing: [5] },
    ],
  });
  assert.equal(copying, [
    { topic: "t", partition: 1, sources: [1, 2], destinations: [4] },
    { topic: "t", partition: 7, sources: [5], destinations: [6] },
    { topic: "t", partition: 0, sources: [1, 2], destinations: [3] },
  ]);
});

test("directoryText tells of each replica that is to lie in a certain directory", () => {
  const logDirs = ["any", "/b", "/a"];
  const moves = directoryMoves([{ topic: "t", partition: 0, replicas: [3, 2, 1], logDirs }]);
  assert.equal(moves.map(({ node, path }) => [node, path]), [[1, "/a"], [2, "/b"]]);
  const [move] = moves;
  const states: [string | undefined, string | undefined, RegExp][] = [
    [undefined, undefined, /^Partition t-0 cannot be found in any live log directory on broker 1/],
    ["/a", undefined, /^Reassignment of replica t-0-1 completed successfully\.$/],
    ["/c", undefined, /is not being moved from log dir \/c to \/a\.$/],
    ["/c", "/a", /^Reassignment of replica t-0-1 is still in progress\.$/],
    ["/c", "/d", /is being moved to log dir \/d instead of \/a\.$/],
  ];
  for (const [current, future, line] of states) {
    assert.match(directoryText({ ...move as typeof moves[0], current, future }), line);
  }
});

test("moveDirectories reports only replicas that change their directory", async () => {
  const alterReplicaLogDirs = (moves: readonly ReplicaMove[]) =>
    Promise.resolve(new Map(moves.map((move) => [move, true])));
  const terminal = new MemoryTerminal();
  const context = { admin: { alterReplicaLogDirs } as unknown as Admin, flags: {}, terminal };
  const before = { topic: "t", partition: 0, replicas: [1, 2], logDirs: ["/a", "/b"] };
  const wanted = { ...before, replicas: [1, 2, 3], logDirs: ["/a", "/a", "/a"] };
  await moveDirectories(context, directoryMoves([wanted]), [before]);
  assert.is(
    terminal.output,
    "Successfully started moving log directory to /a for replica t-0 with broker 2\n",
  );
});

test("moveDirectories takes a replica that comes as it lies, and no other", async () => {
  const refusal = new BrokerRefused("INVALID_REQUEST", "it stays");
  const alterReplicaLogDirs = (moves: readonly ReplicaMove[]) =>
    Promise.resolve(new Map(moves.map((move) => [move, refusal])));
  const terminal = new MemoryTerminal();
  const context = { admin: { alterReplicaLogDirs } as unknown as Admin, flags: {}, terminal };
  const move = { topic: "t", partition: 0, node: 1, path: "/b" };
  await moveDirectories(context, [move], []);
  assert.equal(terminal.remarks, ["Broker 1 chose a log directory other than /b for t-0"]);
  const thrown = await moveDirectories(context, [move]).catch((error: Error) => error.message);
  assert.is(thrown, "Error: Failed to alter dir for t-0-1: it stays");
});

test("readPlacements rejects misspelt and repeated fields", () =>
  inTemporaryDirectory(async (directory) => {
    const path = join(directory, "plan.json");
    const warningsOf = async (text: string): Promise<string[]> => {
      await writeFile(path, text);
      const terminal = new MemoryTerminal();
      await readPlacements(path, terminal);
      return terminal.remarks.map((line) => line.replace(`In "${path}", `, ""));
    };
    const first = '{"topic":"a","partition":0,"replicas":[1]}';
    const withField = (field: string): Promise<string[] | string> => {
      const second = `{"topic":"a","partition":1,"replicas":[1],${field}}`;
      return warningsOf(`{"version":1,"partitions":[${first},\n${second}]}`).catch(String);
    };
    assert.match(`${await withField('"replicas":[2]')}`, /Fault.*\[1\].replicas is repeated/);
    assert.match(`${await withField('"logdirs":["/a"]')}`, /Fault.*did you mean log_dirs/);
    const ignored = "line 2: partitions[1].comment is unknown and ignored";
    assert.equal(await withField('"comment":"x"'), [ignored]);
    assert.equal(await warningsOf(`{"current":{},"proposed":{"partitions":[${first}]}}`), []);
  }));

test("only a change that deletes a replica requires brokers to respond", () => {
  const on = (...replicas: number[]) => ({ topic: "t", partition: 0, replicas });
  assert.equal(requiredToExecute([on(1, 2)], [on(2, 1, 3)]), []);
  assert.equal(requiredToExecute([on(1, 2)], [on(3)]), [1, 2, 3]);
  assert.equal(requiredToCancel([{ ...on(3, 1, 2), adding: [3], removing: [2] }]), [1, 2]);
  assert.equal(requiredToCancel([{ ...on(1, 2), adding: [], removing: [2] }]), []);
});

test.run();
