// A partition's only replica, on a node that formats the mount point of its missing volume.

import { Admin } from "@odradek/client";
import { topicNamed } from "@odradek/metadata";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { namesIn, readAll, shutDown, unmount, withClient, write } from "../../starts/operator.ts";
import { ControlPlane } from "./control_plane.ts";

const test = suite("a missing volume");

const SINGLE = { name: "single", partitions: 1, replicationFactor: 1 };
const SHAPES = {
  "a combined node": { controllers: [1], brokers: [1] },
  "a broker": { controllers: [1], brokers: [4] },
};

/** Restarts the broker twice without the volume, or without the partition's directory. */
async function withoutRecords(shape: (typeof SHAPES)["a broker"], end: string, path: string) {
  const [id = 1] = shape.brokers;
  const settings = { "log.dirs": "/a", "metadata.log.dir": "/meta" };
  const nodes = new ControlPlane({ ...shape, settings, seed: 1 });
  const stop = async () => (end === "kill" ? nodes.kill(id) : await shutDown(nodes, id));
  await nodes.start(...new Set([1, id]));
  const before = await write(nodes, SINGLE, "before");
  await nodes.pass(6000);
  await stop();
  const { tree } = nodes.machine(id).disk;
  if (path !== "/a") tree.rename(path, "/aside");
  const mount = path === "/a" ? unmount(nodes, id, path) : undefined;
  for (let i = 0; i < 2; i++) {
    if (i > 0) await stop();
    await nodes.start(id);
    await nodes.pass(15_000);
    assert.is(topicNamed(nodes.controller().image, SINGLE.name)?.partitions[0]?.leader, -1);
  }
  const losses = () => namesIn(nodes, id, "/a").filter((name) => name.startsWith(".odradek_lost."));
  assert.equal(losses(), []);
  return { nodes, id, before, stop, mount, losses };
}

for (const [node, shape] of Object.entries(SHAPES)) {
  for (const end of ["shutdown", "kill"]) {
    test(`${node} serves the partition again when the volume is back (${end})`, async () => {
      const { nodes, id, before, stop, mount, losses } = await withoutRecords(shape, end, "/a");
      await stop();
      mount?.();
      await nodes.start(id);
      assert.equal([await readAll(nodes, SINGLE.name), losses()], [before, []]);
    });

    for (const path of ["/a", "/a/single-0"]) {
      test(`${node} without ${path} needs an unclean election (${end})`, async () => {
        const { nodes, losses } = await withoutRecords(shape, end, path);
        await withClient(nodes, "the election completes", (client) =>
          new Admin(client).electLeaders("unclean", "all"),
        );
        assert.equal(await write(nodes, SINGLE, "after"), ["single-0@0=after"]);
        await nodes.pass(1000);
        assert.match(losses().join(), /^[^,]+\.0\.0-$/);
      });
    }
  }
}

test.run();
