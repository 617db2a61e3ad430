// odradek cluster unregister, for a stopped broker that has the only replica of a partition.
// Runs in test:full.

import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";

const test = suite("odradek cluster unregister");

test("unregister needs --force to drop the last replica of a partition", () =>
  inTemporaryDirectory(async (folder) => {
    const port = await freePorts(2);
    const controller = `127.0.0.1:${port + 10}`;
    const start = (id: number, ...settings: string[]) =>
      startProcess({
        port: port + id - 1,
        dataDir: join(folder, String(id)),
        environment: { KAFKA_NODE_ID: String(id), CLUSTER_ID: "b2RyYWRlay1jbHVzdGVyLQ" },
        overrides: [
          "controller.listener.names=CONTROLLER",
          `controller.quorum.voters=1@${controller}`,
          ...settings,
        ],
      });
    const odradek = async (line: string, status = 0): Promise<MemoryTerminal> => {
      const terminal = new MemoryTerminal();
      const args = [...line.split(" "), "--bootstrap-server", `127.0.0.1:${port}`];
      assert.is(await run(args, terminal), status, terminal.remarks.join("\n"));
      return terminal;
    };
    const listeners = `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://${controller}`;
    const first = await start(1, "process.roles=broker,controller", listeners);
    try {
      const second = await start(2, "process.roles=broker");
      await odradek("topics --create --topic t --replica-assignment 1,2").finally(second.stop);
      const rejected = await odradek("cluster unregister -i 2", 1);
      assert.match(rejected.remarks.join("\n"), /^Broker 2 has the last .* \(t-1\)\. .*--force/);
      const { output, remarks } = await odradek("cluster unregister -i 2 --force");
      assert.is(output, "Broker 2 is no longer registered.\n");
      assert.match(remarks.join("\n"), /^Warning: broker 2 has the last .* \(t-1\)\. /);
    } finally {
      await first.stop();
    }
  }));

test.run();
