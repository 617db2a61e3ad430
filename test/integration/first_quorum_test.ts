// Controllers that make a quorum by themselves, all with the same settings, and one that comes back
// without its disk (KIP-853).
// Runs in test:full.

import { join } from "node:path";
import { Admin, connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const test = suite("first quorum");

/** Requests fail while the quorum changes. */
const untilServed = (isMet: () => Promise<boolean>) => until(() => isMet().catch(() => false));

test("three empty controllers make one quorum, and the first one joins it anew", async () => {
  const folder = await temporaryFolder("first-quorum");
  const ports = [await freePort(), await freePort(), await freePort()];
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const start = (i: number): Promise<NodeProcess> =>
    startProcess({
      port: ports[i] as number,
      dataDir: join(folder, `${i}`),
      overrides: [
        "cluster.id=AAAAAAAAQACAAAAAAAAAAQ",
        "process.roles=controller",
        `node.id=${i}`,
        `listeners=CONTROLLER://${addresses[i]}`,
        "controller.listener.names=CONTROLLER",
        `controller.quorum.bootstrap.servers=${addresses.join(",")}`,
        "controller.quorum.auto.join.enable=true",
        "odradek.format.quorum.enable=true",
      ],
    });
  let nodes: NodeProcess[] = [];
  const cluster = connect(addresses.join(","), { ofControllers: true });
  const admin = new Admin(cluster);
  const votes = async (): Promise<ReadonlyMap<number, string>> => {
    const { voters } = await admin.describeQuorum();
    return new Map(voters.map(({ id, directoryId }) => [id, directoryId]));
  };
  try {
    nodes = await Promise.all(addresses.map((_, i) => start(i)));
    await untilServed(async () => (await votes()).size === 3);
    const before = await votes();
    await nodes[0]?.kill();
    await removeFolder(join(folder, "0"));
    nodes[0] = await start(0);
    await untilServed(async () => {
      const now = await votes();
      return now.size === 3 && now.get(0) !== before.get(0);
    });
    const now = await votes();
    assert.equal([now.get(1), now.get(2)], [before.get(1), before.get(2)]);
  } finally {
    cluster.close();
    await Promise.all(nodes.map((node) => node.stop()));
    await removeFolder(folder);
  }
});

test.run();
