// Three controllers that log in to each other by SCRAM. They cannot learn which users there are
// before one of them leads, so they begin with what is on their disks.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";

const test = suite("controllers that log in by SCRAM");

const MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule";

test("They elect a leader at their first start, and after all were down", async () => {
  const folder = await temporaryFolder("scram-users");
  const users = join(folder, "users");
  await writeFile(users, "SCRAM-SHA-512=[name=node,password=secret]\n");
  await using nodes = await startCluster({
    config: [
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
      "sasl.mechanism.controller.protocol=SCRAM-SHA-512",
      "listener.name.controller.sasl.enabled.mechanisms=SCRAM-SHA-512",
      "listener.name.controller.scram-sha-512.sasl.jaas.config=" +
        `${MODULE} required username="node" password="secret";`,
      `odradek.format.scram.file=${users}`,
    ],
  });
  const create = (topic: string): Promise<string> => {
    const what = ["--create", "--topic", topic, "--partitions", "1", "--replication-factor", "3"];
    return textOf("topics", ...what, "--bootstrap-server", nodes.addresses);
  };
  assert.is(await create("first"), "Created topic first.\n");
  await nodes.killAll();
  await nodes.startAll();
  assert.is(await create("second"), "Created topic second.\n");
  await removeFolder(folder);
});

test.run();
