// Other local users cannot read a node's data, whatever the umask.
// Runs in test:full.

import { chmod, mkdir, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";

const test = suite("private files");

test("a node creates private files, and closes a directory that was open", () =>
  inTemporaryDirectory(async (folder) => {
    const [port, dataDir] = [await freePorts(1), join(folder, "data")];
    await mkdir(dataDir);
    await chmod(dataDir, 0o755);
    const umask = process.umask(0);
    const node = await startProcess({ port, dataDir }).finally(() => process.umask(umask));
    try {
      await textOf(
        "produce",
        "--topic",
        "a",
        "--value",
        "x",
        "--bootstrap-server",
        `127.0.0.1:${port}`,
      );
    } finally {
      await node.stop();
    }
    const names = ["", ...(await readdir(dataDir, { recursive: true }))];
    assert.ok(
      names.some((name) => /^a-0.*\.log$/.test(name)),
      `${names}`,
    );
    for (const name of names) assert.is((await stat(join(dataDir, name))).mode & 0o007, 0, name);
  }));

test.run();
