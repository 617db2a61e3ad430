// What becomes of an installation that is interrupted.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { delimiter, join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("launch/install");

/** Goes on when it is asked to end, as npm does until all is unpacked. */
const NPM = `#!/bin/sh
":" //; exec "${process.execPath}" "$0"
const fs = require("node:fs");
process.on("SIGINT", () => {});
fs.mkdirSync("node_modules/half", { recursive: true });
setInterval(() => {}, 1000);
console.log("unpacks as " + process.pid);
`;

test("install ends at once when it is interrupted, and leaves nothing half done", () =>
  inTemporaryDirectory(async (folder) => {
    await writeFile(join(folder, "package-lock.json"), JSON.stringify({ packages: {} }));
    await mkdir(join(folder, "bin"));
    await writeFile(join(folder, "bin", "npm"), NPM, { mode: 0o755 });

    const module = new URL("install.mjs", import.meta.url);
    const script = `import { install } from "${module}"; await install(${JSON.stringify(folder)});`;
    const PATH = `${join(folder, "bin")}${delimiter}${process.env["PATH"]}`;
    const child = spawn(process.execPath, ["--input-type=module", "--eval", script], {
      env: { ...process.env, PATH },
    });
    let said = "";
    let holder = "";
    for await (const chunk of child.stderr) {
      said += chunk;
      if (child.killed || !/unpacks as \d+\n/.test(said)) continue;
      holder = await readFile(join(folder, ".installing"), "utf8");
      child.kill("SIGINT");
    }
    if (child.exitCode === null) await once(child, "exit");

    assert.is(child.exitCode, 130);
    assert.match(said, /Interrupted: the next start retries the installation\n$/);
    assert.equal(await readdir(join(folder, "node_modules")), []);
    assert.not((await readdir(folder)).includes(".installing"));
    const pid = Number(/unpacks as (\d+)/.exec(said)?.[1]);
    assert.is(holder, `${pid} ${hostname()}`, "npm goes on where the script alone is killed");
    assert.throws(() => process.kill(pid, 0), /ESRCH/);
  }));

test.run();
