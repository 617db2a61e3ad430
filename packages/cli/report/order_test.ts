// A report about a node that cannot start.

import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../program.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";

const test = suite("commands/report");

test("--offline writes a report even if the configuration of --as-node is invalid", () =>
  inTemporaryDirectory(async (folder) => {
    const [properties, out] = [join(folder, "server.properties"), join(folder, "out")];
    await writeFile(properties, "num.partitions=none\n");
    await writeFile(join(folder, "meta.properties"), "version=1\nnode.id=1\n");
    const command = ["report", "--no-docker", "--as-node", properties, "--out-dir", out];
    assert.is(await run(command, new MemoryTerminal()), 1);
    const terminal = new MemoryTerminal();
    assert.is(await run([...command, "--offline", folder], terminal), 0);
    assert.match(terminal.output, 'Cannot use num.partitions="none"');
    assert.is((await readdir(out)).length, 1);
  }));

test.run();
