// The last stage of a Dockerfile as a script, carried out in a folder.

import { spawnSync } from "node:child_process";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { readLastStage } from "./dockerfile.ts";

const test = suite("kubernetes/dockerfile");

const DOCKERFILE = `
FROM node AS build
RUN never
FROM node
# A comment.
COPY --from=build /made /opt/made
COPY scripts /etc/scripts
COPY scripts/run other /bin/
ENV A=1 \\
  B="two words"
USER 1000:1000
WORKDIR /var/data
EXPOSE 9092
CMD ["/etc/scripts/run", "it's"]
`;

test("files come to where Docker copies them", async () => {
  const folder = await temporaryFolder("dockerfile");
  try {
    const context = join(folder, "context");
    const made = join(folder, "build");
    const to = join(folder, "to");
    await mkdir(join(context, "scripts"), { recursive: true });
    await mkdir(join(made, "made"), { recursive: true });
    await mkdir(to);
    await writeFile(join(context, "scripts", "run"), "run");
    await writeFile(join(context, "other"), "other");
    await writeFile(join(made, "made", "file"), "made");
    const { script } = readLastStage(DOCKERFILE);
    const env = { PATH: process.env["PATH"], CONTEXT: context, BUILD: made };
    const { status, stderr } = spawnSync("sh", ["-c", script], { cwd: to, env, encoding: "utf8" });
    assert.is(status, 0, stderr);
    const files = ["opt/made/file", "etc/scripts/run", "bin/run", "bin/other"];
    const texts = await Promise.all(files.map((file) => readFile(join(to, file), "utf8")));
    assert.equal(texts, ["made", "run", "run", "other"]);
  } finally {
    await removeFolder(folder);
  }
});

test("a container runs its arguments, else the command, with the variables", () => {
  const { entrypoint } = readLastStage(DOCKERFILE.replace("/etc/scripts/run", "echo"));
  const here = entrypoint.replace("cd /var/data", "cd /");
  const run = (...args: readonly string[]): string =>
    spawnSync("sh", ["-c", here, "sh", ...args], { encoding: "utf8" }).stdout;
  assert.is(run(), "it's\n");
  assert.is(run("sh", "-c", 'echo "$A $B"'), "1 two words\n");
});

test("the project's own Dockerfile can be carried out", async () => {
  const { script, variables } = readLastStage(await readFile(join(root, "Dockerfile"), "utf8"));
  assert.match(script, "/etc/kafka/docker");
  assert.match(variables, "NODE_COMPILE_CACHE=");
});

test.run();
