// A node continues the share group in a data directory of Apache Kafka 4.4.

import { connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { unpack } from "../files.ts";
import { KEEP_ALL } from "../keep_all.ts";
import { FIXTURE_ARCHIVE, readFixture } from "./fixture.ts";
import { describeShareGroup } from "./observations.ts";
import { GROUP, ScriptedGroup } from "./scripted_group.ts";

const test = suite("Kafka's share groups");

test("members, record states, delivery counts and dead letters continue", async () => {
  const { description, state } = await readFixture();
  const { memberEpoch } = state;
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await temporaryFolder("share-groups"), removeFolder);
  const dataDir = await unpack(FIXTURE_ARCHIVE, folder);
  const node = await startProcess({ port: await freePort(), dataDir, overrides: KEEP_ALL });
  stack.defer(async () => void (await node.stop()));
  const cluster = stack.use(connect(node.address));
  assert.equal(await describeShareGroup(cluster, GROUP), description);
  const group = new ScriptedGroup(cluster, state);
  await group.heartbeat();
  assert.is(state.memberEpoch, memberEpoch);
  await group.playRound();
  await group.checkDeadLetters();
  assert.is(state.deadLetters.length, 12);
});

test.run();
