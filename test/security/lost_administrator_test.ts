// Deletes the administrator and the inter-broker user, and follows docs/recover/access.md.
// Runs in test:full.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { eventually } from "../harness/wait.ts";

const test = suite("a lost administrator");

const PAGE = new URL("../../docs/recover/access.md", import.meta.url);
const SCRAM = "SCRAM-SHA-512";

function jaas(mechanism: string, user: string, password = `${user}-secret`): string {
  const module = mechanism === SCRAM ? "scram.ScramLoginModule" : "plain.PlainLoginModule";
  const options = `username="${user}" password="${password}"`;
  return `org.apache.kafka.common.security.${module} required ${options};`;
}

function client(port: number, ...identity: Parameters<typeof jaas>) {
  const flags = [
    "security.protocol=SASL_PLAINTEXT",
    `sasl.mechanism=${identity[0]}`,
    `sasl.jaas.config=${jaas(...identity)}`,
  ].flatMap((property) => ["--command-property", property]);
  return (...args: string[]) =>
    textOf(...args, ...flags, "--bootstrap-server", `127.0.0.1:${port}`);
}

function setPassword(user: string, password = `${user}-secret`): string[] {
  return ["configs", "--alter", "--user", user, "--add-config", `${SCRAM}=[password=${password}]`];
}

/** The listeners have consecutive ports. */
function settings(port: number, listeners: readonly string[]): string[] {
  return [
    "node.id=1",
    "process.roles=broker,controller",
    `listeners=${listeners.map((name, i) => `${name}://127.0.0.1:${port + i}`)}`,
    `listener.security.protocol.map=${listeners.map((name) => `${name}:SASL_PLAINTEXT`)}`,
    `controller.quorum.voters=1@127.0.0.1:${port + 1}`,
    "controller.listener.names=CONTROLLER",
    "inter.broker.listener.name=NODES",
    `sasl.enabled.mechanisms=${SCRAM}`,
    `sasl.mechanism.inter.broker.protocol=${SCRAM}`,
    `listener.name.nodes.scram-sha-512.sasl.jaas.config=${jaas(SCRAM, "broker")}`,
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:admin;User:broker",
  ];
}

function controllerSettings(mechanism: string): string[] {
  const users = mechanism === SCRAM ? ";" : ' user_broker="broker-secret";';
  const entry = jaas(mechanism, "broker").replace(";", users);
  return [
    `sasl.mechanism.controller.protocol=${mechanism}`,
    `listener.name.controller.sasl.enabled.mechanisms=${mechanism}`,
    `listener.name.controller.${mechanism.toLowerCase()}.sasl.jaas.config=${entry}`,
  ];
}

test("the lockout needs an override, and a temporary listener restores both users", () =>
  inTemporaryDirectory(async (folder) => {
    const port = await freePorts(3);
    const [dataDir, file] = [join(folder, "data"), join(folder, "users")];
    const users = ["admin", "broker"];
    await writeFile(
      file,
      users.map((one) => `${SCRAM}=[name=${one},password=${one}-secret]\n`),
    );
    const overrides = [
      ...settings(port, ["NODES", "CONTROLLER"]),
      ...controllerSettings(SCRAM),
      `odradek.format.scram.file=${file}`,
    ];
    let node = await startProcess({ port, dataDir, overrides });
    try {
      const admin = client(port, SCRAM, "admin");
      assert.match(await admin(...setPassword("broker", "other")), /inter-broker user.*exit 1/s);
      assert.is(
        await admin(...setPassword("broker")),
        "Completed updating config for user broker.\n",
      );
      await writeFile(join(folder, "none.yaml"), "users: []");
      const prune = ["apply", "-f", join(folder, "none.yaml"), "--prune", "--execute"];
      assert.match(await admin(...prune), /broker locks out the inter-broker user.*exit 1/s);
      assert.match(await admin(...prune, "--allow-lockout"), "Done.");
      await node.stop();

      const rescue = [
        ...settings(port, ["NODES", "CONTROLLER", "RESCUE"]),
        ...controllerSettings("PLAIN"),
        ...((await readFile(PAGE, "utf8")).match(/listener\.name\.rescue\..*/g) ?? []),
      ];
      node = await startProcess({ port, dataDir, overrides: rescue });
      assert.match(await admin("acls", "--list"), /exit 1/);
      const rescuer = client(port + 2, "PLAIN", "admin", "temporary");
      for (const user of users) {
        assert.match(await rescuer(...setPassword(user), "--allow-lockout"), /^Completed/);
        await eventually(async () =>
          assert.is(await client(port, SCRAM, user)("acls", "--list"), ""),
        );
      }
    } finally {
      await node.kill();
    }
  }));

test.run();
