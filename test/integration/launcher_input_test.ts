// Input that the launcher rejects before it starts the runtime.

import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { requiring } from "@odradek/base/testing/requirements";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readSettings } from "../../packages/cli/launcher/settings.mjs";

const test = suite("input of the launcher");

const LAUNCHER = fileURLToPath(new URL("../../packages/cli/launcher/odradek.mjs", import.meta.url));

/** Node passes only UTF-8 to a child, so the shell's printf makes the last argument. */
function launch(format: string, ...args: string[]) {
  const script = `exec "$@" "$(printf -- '${format}')"`;
  const command = ["-c", script, "sh", process.execPath, LAUNCHER, ...args];
  return spawnSync("sh", command, { encoding: "utf8" });
}

const testOnLinux = requiring(test, process.platform === "linux", "Linux");

testOnLinux("an argument that is not UTF-8 is rejected without its value", () => {
  for (const { status, stderr } of [
    launch("M\\374ller", "produce", "--help", "--value"),
    launch("--value=M\\374ller", "produce", "--help"),
  ]) {
    assert.is(status, 1);
    assert.match(stderr, "The argument of --value is not valid UTF-8");
    assert.not.match(stderr, "ller");
  }
});

test("an argument may contain U+FFFD itself", () => {
  assert.is(launch("\\357\\277\\275", "produce", "--help", "--value").status, 0);
});

test("readSettings reports an oversized broker.rack, unless it is overridden", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "server.properties");
    await writeFile(path, `node.id=1\nbroker.rack=${"x".repeat(32_768)}`);
    assert.is(
      readSettings([path], {}).problem,
      `Cannot use broker.rack (${path} line 2): it has 32768 bytes, and the limit is 32767 bytes`,
    );
    assert.is(readSettings([path, "--override", "broker.rack=a"], {}).problem, undefined);
  }));

test.run();
