// Starts a node whose properties come from a pipe, as with `odradek start <(envsubst < template)`.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER_OFFSET, freePort } from "../harness/ports.ts";
import { ODRADEK_COMMAND, startCommand } from "../harness/processes.ts";

const test = suite("properties from a pipe");
const testOnLinux = requiring(test, process.platform === "linux", "Linux");

/** `flags` is shell text. */
async function startPiped(settings: readonly string[], flags: string) {
  const port = await freePort();
  const controller = `127.0.0.1:${port + CONTROLLER_OFFSET}`;
  const properties = [
    "node.id=7",
    "process.roles=broker,controller",
    "odradek.format.enable=true",
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://${controller}`,
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=7@${controller}`,
    "odradek.metrics.listener=",
    "odradek.reactors=1",
    ...settings,
  ].join("\n");
  const script = `exec "$@" <(echo "$PROPERTIES") ${flags}`;
  const command = ["bash", "-c", script, "bash", ...ODRADEK_COMMAND, "start"];
  return await startCommand(command, { port, environment: { PROPERTIES: properties } });
}

/** The flags that the error of a rejected start recommends. */
async function remedy(settings: readonly string[], flags: string) {
  const error = await startPiped(settings, flags).then((node) => node.stop().then(String), String);
  return /regular file, or add (.*)/.exec(error)?.[1] ?? `no remedy: ${error}`;
}

testOnLinux("the recommended overrides start the node with all its directories", () =>
  inTemporaryDirectory(async (folder) => {
    // Node.js denies the path "a" itself if it is a prefix of another allowed one.
    const [first, second, metadata] = ["a", "it's b", "a-meta"].map((name) => join(folder, name));
    const settings = [`log.dirs=${first},${second}`, `metadata.log.dir=${metadata}`];
    // Without it, the launcher would create the default directory.
    const flags = `--override log.dir=${first}`;
    const overrides = await remedy(settings, flags);
    assert.not(existsSync(`${first}/meta.properties`));
    const node = await startPiped(settings, `${flags} ${overrides}`);
    assert.is(await node.stop(), 0);
    for (const dir of [first, second, metadata]) assert.ok(existsSync(`${dir}/meta.properties`));
  }),
);

testOnLinux("a node does not start without access to its audit directory", () =>
  inTemporaryDirectory(async (folder) => {
    const flags = `--override log.dirs=${folder}/data`;
    const audit = `odradek.audit.log.dir=${folder}/audit`;
    assert.is(await remedy([audit], flags), `${flags} --override ${audit}`);
  }),
);

test.run();
