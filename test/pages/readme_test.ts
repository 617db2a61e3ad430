// The examples in the packages' READMEs and on the client's pages: they compile, and they run to
// their end.
// Runs in test:full.
// Runs nightly.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { Admin } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { sources } from "../../scripts/checks/sources.ts";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import type { RecordedSpan } from "../integration/client/recording_tracer.ts";

/** Where examples find a node. */
const ADDRESS = "localhost:9092";
/** Examples with brokers of their own share a process: each would load a whole node. */
const EMBEDDED = 'from "@odradek/testing"';
/** Has programs before and after a move: the later ones continue what the earlier have begun. */
const MOVING = "docs/develop/from_kafkajs.md";
const IN_TURN = join(root, "test", "pages", "programs_in_turn.ts");
/** Where they find a schema registry. */
const REGISTRY = "http://localhost:8081";

interface House {
  data: string;
  /** Below the root, so that the packages are found; no check looks into `dist`. */
  folder: string;
  node: NodeProcess;
  registryUrl: string;
  files: readonly string[];
}

const test = suite<House>("READMEs");

test.before(async (house) => {
  house.data = await temporaryFolder("readme");
  const registry = `127.0.0.1:${await freePort()}`;
  house.registryUrl = `http://${registry}`;
  const overrides = [
    "group.initial.rebalance.delay.ms=0",
    `odradek.schema.registry.listener=${registry}`,
  ];
  house.node = await startProcess({ port: await freePort(), dataDir: house.data, overrides });
  await mkdir(join(root, "dist"), { recursive: true });
  house.folder = await mkdtemp(join(root, "dist", "readme-"));
  house.files = await writeExamples(house);
});

test.after(async ({ node, data, folder }) => {
  await node.stop();
  await removeFolder(data);
  await removeFolder(folder);
});

test("READMEs have an example of every package that is imported", ({ files }) => {
  assert.ok(files.length >= 9, files.join(", "));
});

test("READMEs have examples that compile", async ({ folder, files }) => {
  const config = join(folder, "tsconfig.json");
  // An inherited `include` would check the whole repository again.
  const project = { extends: join(root, "tsconfig.json"), files, include: [] };
  await writeFile(config, JSON.stringify(project));
  const tsc = join(root, "node_modules", "typescript", "bin", "tsc");
  const { code, output } = await run([tsc, "-p", config, "--checkers", "1"]);
  assert.is(code, 0, output);
});

test("READMEs have examples that run, and show something", async ({ files }) => {
  // People run what they try more than once.
  const again = files.filter((file) => /^(client|develop)_/.test(basename(file)));
  for (const all of [files, again]) {
    const { code, output } = await run(["--conditions=odradek", IN_TURN, ...all]);
    const shown = output.split("\0");
    assert.is(code, 0, `${all[shown.length - 1]}:\n${shown.at(-1)}`);
    for (const [i, file] of all.entries()) assert.ok(shown[i], `${file} shows nothing`);
  }
});

test("the example of traces makes one of a record's way", async ({ files }) => {
  const texts = await Promise.all(files.map((file) => readFile(file, "utf8")));
  const example = files[texts.findIndex((text) => text.includes("openTelemetry(api)"))] ?? "";
  const tracer = join(root, "test", "integration", "client", "recording_tracer.ts");
  const { code, output } = await run(["--conditions=odradek", "--import", tracer, example]);
  assert.is(code, 0, output);
  const spans = output.split("\n").filter((line) => line.startsWith("{"))
    .map((line) => JSON.parse(line) as RecordedSpan);
  const [sent, process, answer] = ["send parcels", "process parcels", "send receipts"]
    .map((name) => spans.find((span) => span.name === name));
  assert.is(sent?.parentId, undefined);
  assert.is(process?.parentId, sent?.spanId);
  assert.is(answer?.parentId, process?.spanId);
  assert.type(answer?.attributes["messaging.kafka.offset"], "number");
});

test("the admin client's page lists exactly its methods", async () => {
  const page = await readFile(join(root, "docs/develop/admin.md"), "utf8");
  const listed = page.match(/^\| `[^|]+/gm)?.join().match(/\w+/g);
  const methodsOf = (prototype: object): string[] =>
    prototype === Object.prototype
      ? []
      : [...Object.getOwnPropertyNames(prototype), ...methodsOf(Object.getPrototypeOf(prototype))];
  const methods = methodsOf(Admin.prototype).filter((name) => name !== "constructor");
  assert.equal(listed?.sort(), methods.sort());
});

async function writeExamples({ folder, node, registryUrl }: House): Promise<string[]> {
  const readmes = (await sources("packages", [".md"])).filter(({ path }) =>
    path.endsWith("/README.md")
  );
  const pages = [...readmes, ...(await sources("docs/develop", [".md"]))];
  const files: string[] = [];
  const withBroker: string[] = [];
  const moving: string[] = [];
  for (const { path, text } of pages) {
    for (const [, example = ""] of text.matchAll(/^```ts\n([\s\S]*?)^```/gm)) {
      const isMoving = path === MOVING;
      const own = isMoving ? moving : example.includes(EMBEDDED) ? withBroker : files;
      const name = own === files ? path.split("/")[1] : isMoving ? "moving" : "embedded";
      const file = join(folder, `${name}_${own.length}.ts`);
      const here = example.replaceAll(ADDRESS, node.address).replaceAll(REGISTRY, registryUrl)
        .replace('from "kafkajs"', isMoving ? 'from "@odradek/kafkajs"' : "$&");
      await writeFile(file, here);
      own.push(file);
    }
  }
  const all = join(folder, "embedded.ts");
  await writeFile(all, withBroker.map((file) => `import "./${basename(file)}";\n`).join(""));
  const inTurn = join(folder, "moving.ts");
  const steps = moving.map((file) => `await import("./${basename(file)}");\n`);
  await writeFile(inTurn, `${steps.join("")}export {};\n`);
  return [...files, all, inTurn];
}

async function run(args: readonly string[]): Promise<{ code: number | null; output: string }> {
  const child = spawn(process.execPath, [...args], { cwd: root });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  }
  const [code] = await once(child, "close") as [number | null];
  return { code, output };
}

test.run();
