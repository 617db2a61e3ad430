// Runs the commands of the tutorial in order, and checks what its text says about the cluster.
// Runs in test:full, for about 30 s.
// Runs nightly.

import { connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsoleClient, consoleUrlOf } from "../console/secured.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { type Block, blocksOf, replaceAll, runBlocks } from "../harness/page_session.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, ODRADEK_COMMAND, startCommand } from "../harness/processes.ts";
import { eventually, until } from "../harness/wait.ts";

const test = suite("tutorial");

const chapter = (title: string): Promise<Block[]> => blocksOf("docs/start/tutorial.md", title);

/** The reader's terminals, in a temporary folder and on free ports. */
async function openTerminals(port: number) {
  const folder = await temporaryFolder("tutorial");
  const replaced = new Map([
    ["--port 9092", `--port ${port} --override odradek.console.listener=127.0.0.1:0`],
    [":9095", `:${port + 3}`],
    // With exec, signals reach the node instead of its shell.
    ["npx odradek start", "exec npx odradek start"],
    ["npx odradek", ODRADEK_COMMAND.map((word) => `'${word}'`).join(" ")],
  ]);
  const environment = {
    ODRADEK_BOOTSTRAP_SERVER: `127.0.0.1:${port}`,
    KAFKA_ODRADEK_METRICS_LISTENER: "",
  };
  const servers: NodeProcess[] = [];
  return {
    async run(blocks: readonly Block[]): Promise<string> {
      const { code, output, missing } = await runBlocks(blocks, { folder, replaced, environment });
      assert.equal({ code, missing }, { code: 0, missing: [] }, output);
      return output;
    },
    /** Runs blocks whose last command keeps running. Returns the output until it is ready. */
    async start(blocks: readonly Block[], readyLine: RegExp): Promise<string> {
      const script = replaceAll(blocks.map(({ text }) => text).join(""), replaced);
      const command = ["bash", "-ec", `cd "$0"\n${script}`, folder];
      const server = await startCommand(command, { port, environment, readyLine });
      servers.unshift(server);
      return server.output();
    },
    async [Symbol.asyncDispose](): Promise<void> {
      for (const server of servers) await server.stop();
      await removeFolder(folder);
    },
  };
}

/** Ignores the node ids, because an overloaded machine can cause further elections. */
function shapeOf(output: string): string {
  return output.replaceAll(/[\d,]+/g, "N").replaceAll(/[\s…]+/g, " ");
}

test("the records survive the leader's crash and a move to a new broker", async () => {
  const port = await freePorts(4);
  await using terminals = await openTerminals(port);
  const log = await terminals.start(await chapter("Start three nodes"), /cluster of 3 ready.*\n/);
  const browser = new ConsoleClient(consoleUrlOf(log));
  const isReported = async (): Promise<boolean> => {
    const { findings } = await browser.call("overview.findings", {});
    return findings.some(({ subject }) => subject.startsWith("node 2 "));
  };
  await using kafka = connect(`127.0.0.1:${port}`);
  const partitions = async () =>
    unwrap((await kafka.admin.describeTopics(["orders"])).get("orders")).partitions;

  await terminals.run(await chapter("Produce and consume"));
  const end = { topic: "orders", partition: 0, timestamp: -1 };
  assert.is(unwrap((await kafka.admin.listOffsets([end])).get(end)).offset, 2);

  const crash = await chapter("Kill the leader");
  assert.match(shapeOf(await terminals.run(crash)), shapeOf(`${crash[1]?.text}`));
  await eventually(async () => assert.ok(await isReported()));

  await terminals.start(await chapter("Watch the console"), /odradek 2 ready/);
  const growth = await chapter("Add a broker");
  await terminals.start(growth.slice(0, 1), /odradek 4 ready/);
  await eventually(async () => assert.not(await isReported()));
  await until(async () => (await partitions()).every((one) => one.inSyncReplicas.length === 3));
  await terminals.run(growth.slice(1));
  await until(async () => (await partitions()).some((one) => one.inSyncReplicas.includes(4)));
});

test.run();
