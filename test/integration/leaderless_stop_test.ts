// A node of a quorum that has lost its majority stops when it is told to, and commands say what is
// the matter.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { eventually } from "../harness/wait.ts";

const test = suite("a node without a quorum");

test("commands say that no controller leads, and the node stops in order", async () => {
  await using nodes = await startCluster();
  const [first, ...others] = NODES;
  await Promise.all(others.map((id) => nodes.kill(id)));
  const at = ["--bootstrap-server", nodes.addressOf(first)];
  const limit = ["--command-property", "default.api.timeout.ms=3000"];
  // It leads until it has not heard of a majority for some time (check quorum).
  const status = () => textOf("quorum", ...at, ...limit, "describe", "--status");
  await eventually(async () => assert.match(await status(), "no active controller"));
  assert.match(
    await textOf("topics", ...at, ...limit, "--create", "--topic", "nobody-makes-it"),
    /^Error while executing topic command : .*no active controller/,
  );
  const { code, output } = await nodes.stop(first);
  assert.is(code, 0);
  assert.match(output, "Skipping controlled shutdown: there is no active controller");
});

test.run();
