// A node of a quorum that has lost its majority stops when it is told to, and commands say what is
// the matter.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";

const test = suite("a node without a quorum");
const UNTIL_MS_MAX = 60_000;

test("commands say that no controller leads, and the node stops in order", async () => {
  await using nodes = await startCluster();
  const [first, ...others] = NODES;
  await Promise.all(others.map((id) => nodes.kill(id)));
  const at = ["--bootstrap-server", nodes.addressOf(first)];
  const limit = ["--command-property", "default.api.timeout.ms=3000"];
  // It leads until it has not heard of a majority for some time (check quorum).
  const deadline = Date.now() + UNTIL_MS_MAX;
  for (;;) {
    const text = await textOf("quorum", ...at, ...limit, "describe", "--status");
    if (/no active controller/.test(text)) break;
    assert.ok(Date.now() < deadline, text);
  }
  assert.match(
    await textOf("topics", ...at, ...limit, "--create", "--topic", "nobody-makes-it"),
    /^Error while executing topic command : .*no active controller/,
  );
  const { code, output } = await nodes.stop(first);
  assert.is(code, 0);
  assert.match(output, "Skipping controlled shutdown: there is no active controller");
});

test.run();
