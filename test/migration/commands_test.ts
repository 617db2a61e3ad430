// `odradek migrate` on a dedicated controller and a broker, both of which run Odradek.
// The task migrate-blockers and the scenario migrate-cluster run it against Kafka.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { untilClear } from "../harness/wait.ts";
import { migrateCheck, migrateStatus } from "./commands.ts";

interface Context {
  folder: string;
  nodes: NodeProcess[];
  brokerSettings: string[];
  server: string[];
  controller: string[];
}

const test = suite<Context>("odradek migrate");

test.before(async (context) => {
  const folder = await temporaryFolder("migrate");
  const port = await freePorts(2);
  const common = [
    "cluster.id=AAAAAAAAQACAAAAAAAAAAQ",
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=1@127.0.0.1:${port}`,
  ];
  const listener = `listeners=CONTROLLER://127.0.0.1:${port}`;
  const controllerSettings = ["process.roles=controller", "node.id=1", listener, ...common];
  const brokerSettings = ["process.roles=broker", "node.id=2", ...common];
  const nodes = await Promise.all(
    [controllerSettings, brokerSettings].map((overrides, i) =>
      startProcess({ port: port + i, dataDir: join(folder, `${i}`), overrides }),
    ),
  );
  const server = ["--bootstrap-server", `127.0.0.1:${port + 1}`];
  const controller = ["--bootstrap-controller", `127.0.0.1:${port}`];
  Object.assign(context, { folder, nodes, brokerSettings, server, controller });
});

test.after(async ({ folder, nodes }) => {
  await Promise.all(nodes.map((node) => node.kill()));
  await removeFolder(folder);
});

test("status identifies a dedicated controller only through its listener", async (context) => {
  const { server, controller } = context;
  const { nodes, isComplete, exitCode, reasons } = await migrateStatus(...server);
  const software = nodes.map((node) => node.software);
  assert.equal([software, isComplete, exitCode], [[null, "odradek"], false, 1]);
  assert.match(reasons.join(), "--bootstrap-controller");
  assert.equal((await textOf("migrate", "status", ...server, ...controller)).split("\n"), [
    "NODE  ROLES                        RUNS",
    "1     controller (active)          Odradek",
    "2     broker                       Odradek",
    "",
    "The feature levels allow a rollback to Kafka 4.4 or later.",
    "All nodes run Odradek.",
    "",
  ]);
});

test("status of a rollback names the node, its cost and Odradek's configs", async (context) => {
  const { server, controller } = context;
  await using cluster = connect(server[1] ?? "");
  const change = {
    type: "group",
    name: "workers",
    set: { "odradek.share.key.order.enable": "true" },
  } as const;
  unwrap((await cluster.admin.alterConfigs([change])).get(change));
  const text = await textOf("migrate", "status", "--to", "kafka", ...server, ...controller);
  assert.match(text, /warning odradek-config: .*\(workers\)/);
  assert.match(text, /Node 1 is next, but do not stop it yet.\nIt is not safe.*\n.*quorum/);
  assert.match(text, /exit 1\n$/);
});

test("status of a rollback sees that continuous balancing is on", async (context) => {
  const { server, controller } = context;
  await using cluster = connect(server[1] ?? "");
  const set = { "odradek.balancing.enable": "true" };
  const change = { type: "broker", name: "", set } as const;
  unwrap((await cluster.admin.alterConfigs([change])).get(change));
  await untilClear("the blocker", async () => {
    const { reasons } = await migrateStatus("--to", "kafka", ...server, ...controller);
    return reasons.some((one) => one.includes("balancing is on")) ? undefined : reasons.join();
  });
});

test("check reads files as a node does, and exits with 1 on a blocker", async (context) => {
  const { folder, brokerSettings } = context;
  const server = [...context.server, ...context.controller];
  const path = join(folder, "server.properties");
  const settings = [...brokerSettings, `log.dirs=${folder}/1`];
  const write = (...more: string[]) => writeFile(path, [...settings, ...more].join("\n"));
  await write();
  assert.match(await textOf("migrate", "check", path, ...context.server), /^blocker unknown-contr/);
  assert.match(await textOf("migrate", "check", path, ...server), /0 blockers.*can migrate\n$/);
  await write("create.topic.policy.class.name=example.Policy");
  const text = await textOf("migrate", "check", path, ...server);
  assert.match(text, /^blocker rejected-config \(node 2\): .*policy.*line 7/);
  assert.match(text, /1 blocker, .*do not migrate yet\nexit 1\n$/);
  const provider = ["config.providers=vault", "config.providers.vault.class=example.Vault"];
  await write(...provider, `broker.rack=\${vault:zone:name}`);
  const { blockers, exitCode } = await migrateCheck(path, ...server);
  assert.equal([blockers.map(({ code }) => code), exitCode], [["rejected-config"], 1]);
});

test("check blocks a file whose directories are not those of its node", async (context) => {
  const { folder, brokerSettings, server, controller } = context;
  const path = join(folder, "directories.properties");
  const blockersWith = async (...more: string[]): Promise<string> => {
    await writeFile(path, [...brokerSettings, ...more].join("\n"));
    const { blockers } = await migrateCheck(path, ...server, ...controller);
    return blockers.map(({ code, message }) => `${code}: ${message}`).join("\n");
  };
  const typo = /^wrong-directory: .*typo should hold .* but is not formatted[^\n]*$/;
  assert.match(await blockersWith(`log.dirs=${folder}/1,${folder}/typo`), typo);
  assert.match(await blockersWith(`log.dirs=${folder}/1`, `metadata.log.dir=${folder}/typo`), typo);
  assert.match(await blockersWith(`log.dirs=${folder}/0`), /but belongs to node 1 of cluster A/);
  await writeFile(join(folder, "meta.properties"), "version=1\nnode.id=2\ncluster.id=other");
  assert.match(await blockersWith(`log.dirs=${folder}`), /but belongs to node 2 of cluster other/);
});

test("usage errors are one line", async ({ folder, server }) => {
  const missing = await textOf("migrate", "check", join(folder, "none.properties"), ...server);
  assert.match(missing, /^.*none\.properties.*\nexit 1\n$/);
  const alone = await textOf("migrate", "status", "--controller-config", "file", ...server);
  assert.match(alone, /^.*needs --bootstrap-controller\nexit 1\n$/);
});

test.run();
