// Starts a node whose properties come from a pipe, as with `odradek start <(envsubst < template)`.

import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER_OFFSET, freePort } from "../harness/ports.ts";
import { ODRADEK_COMMAND, startCommand } from "../harness/processes.ts";

const test = suite("properties from a pipe");
const testOnLinux = requiring(test, process.platform === "linux", "Linux");

async function startPiped(folder: string, ...args: string[]) {
  const port = await freePort();
  const controller = `127.0.0.1:${port + CONTROLLER_OFFSET}`;
  const properties = [
    "node.id=7",
    "process.roles=broker,controller",
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://${controller}`,
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=7@${controller}`,
    "odradek.metrics.listener=",
    "odradek.reactors=1",
    `log.dirs=${join(folder, "piped")}`,
  ].join("\n");
  const script = 'exec "$@" <(echo "$PROPERTIES")';
  const command = ["bash", "-c", script, "bash", ...ODRADEK_COMMAND, "start", ...args];
  return await startCommand(command, { port, environment: { PROPERTIES: properties } });
}

testOnLinux("a directory that only the pipe names is rejected with a remedy", () =>
  inTemporaryDirectory(async (folder) => {
    // Without an override, the launcher would create the default directory.
    const starting = startPiped(folder, "--override", `log.dir=${join(folder, "unused")}`);
    assert.match(await starting.then((node) => node.stop().then(String), String), "log.dirs=DIR");
  }),
);

testOnLinux("the node starts if an override names its directory", () =>
  inTemporaryDirectory(async (folder) => {
    const node = await startPiped(folder, "--override", `log.dirs=${join(folder, "piped")}`);
    assert.is(await node.stop(), 0);
    assert.match(node.output(), "odradek 7 ready");
  }),
);

test.run();
