// Runs the manual's Docker commands as they are written, in a Compose project of their own.

import { join } from "node:path";
import * as assert from "uvu/assert";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { quote } from "./dockerfile.ts";
import { blocksOf, prepareFolder, runBlocks } from "../harness/page_session.ts";
import { docker, Project } from "./project.ts";
import { checkSecuredConsole } from "./secured_console.ts";

const DOCKER_PAGE = "docs/deploy/docker.md";
const NAME = "odradek-pages";
const FILES = ["docker-compose.yml", "docker-compose.secure.yml"];
/** Docker runs in the clone, while the files that the commands write go to a temporary folder. */
const DOCKER_IN_CLONE = `docker() { (cd ${quote(root)} && command docker "$@"); }\n`;

/** The first code block of a chapter that contains the text. */
async function blockWith(page: string, chapter: string, text: string): Promise<string> {
  const block = (await blocksOf(page, chapter)).find((one) => one.text.includes(text));
  if (block === undefined) throw new Error(`${page} has no "${text}" below "${chapter}"`);
  return block.text;
}

function composeBlock(text: string): Promise<string> {
  return blockWith(DOCKER_PAGE, "Run a cluster with Docker Compose", text);
}

/** Asserts that the commands succeed, and returns their output. */
async function run(folder: string, commands: string): Promise<string> {
  const text = `${DOCKER_IN_CLONE}${commands}`;
  const { code, output, missing } = await runBlocks([{ language: "sh", text }], {
    folder,
    replaced: new Map([
      ["npx odradek", "odradek"],
      ["docker run ", `docker run --detach --name ${NAME} `],
    ]),
    environment: { COMPOSE_PROJECT_NAME: NAME },
  });
  assert.equal([code, missing], [0, []], `${commands}\n${output}`);
  return output;
}

async function checkSingleContainer(folder: string): Promise<void> {
  await run(folder, await blockWith(DOCKER_PAGE, "Run one container", "docker run"));
  try {
    await run(folder, "odradek topics --create --topic letters\n# Created topic letters.\n");
  } finally {
    await docker("stop", NAME);
  }
}

async function checkCluster(folder: string): Promise<void> {
  await using project = new Project({ files: FILES, name: NAME });
  assert.match(await run(folder, await composeBlock("kill broker-2")), /^hello$/m);
  assert.equal(await project.states(), [], "containers after `down`");

  const report = await blockWith("docs/recover/report.md", "Collect a report", "docker compose");
  await run(folder, `docker compose up -d --wait\n${report}`);
  const findings = await run(folder, `odradek report show ${quote(join(folder, "report.zip"))}\n`);
  assert.match(findings, /^Report of cluster \S+ with 3 brokers/m);
}

async function checkCombinedNodes(folder: string): Promise<void> {
  await using project = new Project({ files: FILES, name: NAME });
  const output = await run(folder, await composeBlock("node-1 node-2 node-3"));
  for (const id of [1, 2, 3]) assert.match(output, new RegExp(`node-${id}-1 +Healthy`));
  assert.equal(await project.states(), [], "containers after `down`");
}

async function checkSecuredCluster(folder: string): Promise<void> {
  await using _project = new Project({ files: FILES, name: NAME });
  await run(folder, await blockWith("docs/secure/security.md", "Docker Compose", "secure.yml"));
  const create = "odradek topics --create --topic letters";
  await run(folder, `${create} --command-config admin.properties\n# Created topic letters.\n`);
  const anonymous = "odradek topics --list --command-property default.api.timeout.ms=5000";
  assert.match(await run(folder, `! ${anonymous}\n`), /TLS|SSL/);
  await checkSecuredConsole(join(folder, "admin.properties"));
}

const PARTS = new Map([
  ["single", checkSingleContainer],
  ["cluster", checkCluster],
  ["combined", checkCombinedNodes],
  ["secured", checkSecuredCluster],
]);

const names = process.argv.length > 2 ? process.argv.slice(2) : [...PARTS.keys()];
const folder = await temporaryFolder("compose-pages");
try {
  await prepareFolder(folder);
  for (const name of names) {
    const check = PARTS.get(name);
    assert.ok(check, `Invalid part ${name}: expected ${[...PARTS.keys()].join(", ")}`);
    await check(folder);
    console.log(`ok   ${name}`);
  }
} finally {
  await removeFolder(folder);
}
