// The packages as users get them: packed, installed in a folder that knows nothing of this
// repository, and a node started from there.
// Runs in test:full, for about 300 s.
// Runs nightly.

import { spawn, spawnSync } from "node:child_process";
import { mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { build, packageNames } from "../../scripts/packaging/build.ts";
import { EXAMPLES, THROWAWAY_EXAMPLES } from "../../scripts/packaging/examples.ts";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { s3Config } from "../harness/minio.ts";
import { freePort } from "../harness/ports.ts";
import { checkCopiedExample, checkExampleInClone, installExamples } from "./examples.ts";
import { checkLoading, checkTypes } from "./managers/loading.ts";
import { installProject, LIBRARIES } from "./packed.ts";
import { consoleUrlOf } from "../console/secured.ts";
import { checkConsole } from "../console/smoke.ts";

interface House {
  /** Of the tarballs. */
  folder: string;
  packed: readonly Packed[];
}

const test = suite<House>("packages");

test.before(async (house) => {
  await build({ isChecked: true });
  house.folder = await temporaryFolder("packed");
  house.packed = packAll(await packageNames(), house.folder);
});

test.after(async ({ folder }) => await removeFolder(folder));

function npm(args: readonly string[], cwd: string): string {
  return run("npm", [...args, "--loglevel=error", "--no-audit", "--no-fund"], cwd);
}

/** What it prints; it must succeed. */
function run(command: string, args: readonly string[], cwd: string): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, encoding: "utf8" });
  assert.is(status, 0, `${command} ${args.join(" ")}\n${stdout}${stderr}`);
  return stdout;
}

interface Packed {
  readonly filename: string;
  readonly files: readonly { readonly path: string }[];
}

/** Tarballs of all packages, in a folder. */
function packAll(names: readonly string[], folder: string): Packed[] {
  const workspaces = names.map((name) => `--workspace=packages/${name}`);
  const printed = npm(["pack", "--json", `--pack-destination=${folder}`, ...workspaces], root);
  const packed: unknown = JSON.parse(printed);
  return (Array.isArray(packed) ? packed : Object.values(packed as object)) as Packed[];
}

/** Of packages, or of all. */
function tarballs({ folder, packed }: House, names?: readonly string[]): string[] {
  const wanted = names?.map((name) => `odradek-${name}-`);
  return packed.map(({ filename }) => filename.replace(/^@odradek\//, "odradek-"))
    .filter((file) => wanted?.some((start) => file.startsWith(start)) ?? true)
    .map((file) => join(folder, file));
}

test("npm pack takes JavaScript and declarations, and no source or test", ({ packed }) => {
  for (const { filename, files } of packed) {
    const paths = files.map(({ path }) => path);
    const others = paths.filter((path) => !/\.(js|mjs|d\.m?ts|json|md|css|svg)$/.test(path));
    assert.equal(others.sort(), ["dist/LICENSE", "dist/NOTICE"], filename);
    assert.ok(paths.includes("dist/sbom.cdx.json"), filename);
    assert.ok(paths.some((path) => /(mod|main)\.js$/.test(path)), filename);
    assert.ok(paths.some((path) => path.endsWith(".d.ts")), filename);
    assert.not(paths.some((path) => /_test|(?<!dist\/types\/)testing\//.test(path)), filename);
  }
});

test("@odradek/kafkajs loads as kafkajs does: all of its exports, by require and import", () => {
  const load = `
    const names = (module) => Object.keys(module).sort().join();
    const own = require("./packages/kafkajs/dist/mod.js");
    const missing = Object.keys(require("kafkajs")).filter((name) => !(name in own));
    import("./packages/kafkajs/dist/mod.js").then(({ default: all, ...named }) => {
      const { "module.exports": _, ...those } = named;
      console.log(JSON.stringify([missing, all === own, names(those) === names(own)]));
    });`;
  assert.is(run(process.execPath, ["--eval", load], root), '[[],true,true]\n');
});

test("the server's packages load one Fault class, also through the client", () => {
  const program = `
    require("node:module").registerHooks({ load(url, context, next) {
      if (url.endsWith("/fault.js")) console.log(url.split("/packages/").at(-1));
      return next(url, context);
    } });
    require("@odradek/operations/snapshot/reachability");
    require("@odradek/console/server/failures");
    require("@odradek/console/embedded/serdes/mod");`;
  assert.is(run(process.execPath, ["--eval", program], root), "base/dist/fault.js\n");
});

test("the libraries name the Node.js version that they require", () => {
  const older = 'Object.defineProperty(process.versions, "node", { value: "24.1.0" });';
  const entries = [["testing"], ["kafkajs"], ["client"], ["client", "cjs/mod"]];
  for (const [name, entry = "mod"] of entries) {
    const program = `${older} require("./packages/${name}/dist/${entry}.js");`;
    const { stderr } = spawnSync(process.execPath, ["--eval", program], { cwd: root });
    const expected = `@odradek/${name} requires Node.js 26 or newer, found 24.1.0`;
    assert.match(String(stderr), expected);
    assert.ok(stderr.length < 2000, `${name} printed ${stderr.length} bytes`);
  }
});

test("npm pack of the root has the command, and the client for programs", async () => {
  const folder = await temporaryFolder("root");
  try {
    const home = join(folder, "node_modules", "odradek");
    await mkdir(home, { recursive: true });
    const [tarball = ""] = npm(["pack", `--pack-destination=${folder}`], root).trim().split("\n");
    run("tar", ["-xzf", tarball, "--strip-components=1", "-C", home], folder);
    const sbom = await readFile(join(home, "dist", "package", "sbom.cdx.json"), "utf8");
    assert.match(sbom, "@odradek/broker");
    assert.match(await readFile(join(home, "NOTICE"), "utf8"), "KafkaJS");
    // What npm would install beside it is what this repository has.
    await symlink(join(root, "node_modules"), join(home, "node_modules"));
    assert.match(run(join(home, "bin", "odradek"), ["--version"], folder), /^odradek \d/);
    const program = 'import { connect } from "odradek/client"; console.log(typeof connect);';
    const args = ["--input-type=module", "--eval", program];
    assert.is(run(process.execPath, args, folder), "function\n");
    // Like Jest, Node.js with this flag cannot require an ES module.
    const name = 'typeof require("odradek/client").connect';
    const required = ["--no-experimental-require-module", "--print", name];
    assert.is(run(process.execPath, required, folder), "function\n");
    // The smoke run of the task. npm only links a folder, but would run its `prepare` script.
    npm(["pkg", "delete", "scripts", "workspaces"], home);
    const task = ["scripts/run.ts", "check-install", "--from", home];
    assert.match(run(process.execPath, task, root), /^ok +a node started/m);
  } finally {
    await removeFolder(folder);
  }
});

test("the client needs no library, and no native part", async (house) => {
  const folder = await temporaryFolder("client");
  try {
    const project = join(folder, "project");
    await installProject(project, tarballs(house, ["client"]), ["--omit=optional"]);
    const installed = await readdir(join(project, "node_modules"));
    assert.equal(installed.filter((name) => !name.startsWith(".")), ["@odradek"]);
    const program = 'import { connect } from "@odradek/client"; console.log(typeof connect);';
    const args = ["--input-type=module", "--eval", program];
    assert.is(run(process.execPath, args, project), "function\n");
  } finally {
    await removeFolder(folder);
  }
});

const SERDES = `
  import { topic } from "@odradek/client";
  import { avro, jsonSchema, protobuf, schemaRegistry } from "@odradek/serdes";
  import { DurationSchema } from "@bufbuild/protobuf/wkt";
  const version = { id: 7, version: 1, schema: '"int"' };
  const fetch = async () => Response.json(version);
  const registry = schemaRegistry("http://registry.test", { fetch });
  const about = { topic: "a", isKey: false, headers: [] };
  const serdes = [avro(registry, "int"), jsonSchema(registry, { type: "integer" })];
  for (const serde of serdes) console.log(String([...(await serde.encode(1, about))]));
  const { value } = topic("a", { value: protobuf(registry, DurationSchema) });
  console.log(String([...(await value.encode({ nanos: 1 }, about))]));
`;

test("the libraries need no internal package, and share the client", async (house) => {
  const folder = await temporaryFolder("serdes");
  try {
    const packages = tarballs(house, LIBRARIES);
    await installProject(folder, packages, ["--omit=optional"]);
    const printed = run(process.execPath, ["--input-type=module", "--eval", SERDES], folder);
    assert.is(printed, "0,0,0,0,7,2\n0,0,0,0,7,49\n0,0,0,0,7,0,16,1\n");
    await checkLoading(folder);
    await checkTypes(folder, "nodenext");
  } finally {
    await removeFolder(folder);
  }
});

test("streams need only the client, and a wrong type does not compile", async (house) => {
  const folder = await temporaryFolder("streams");
  try {
    const packages = tarballs(house, ["client", "streams"]);
    await installProject(folder, packages, ["--omit=optional"]);
    const program = await readFile(join(import.meta.dirname, "streams_program.ts"));
    await writeFile(join(folder, "main.ts"), program);
    assert.is(run(process.execPath, ["main.ts"], folder), "2\n");
    const modules = join(root, "node_modules");
    const flags = "--module nodenext --target es2024 --strict --noEmit --types node".split(" ");
    const args = [...flags, "--typeRoots", join(modules, "@types"), "main.ts"];
    run(process.execPath, [join(modules, "typescript", "bin", "tsc"), ...args], folder);
  } finally {
    await removeFolder(folder);
  }
});

const TYPED = `
  import { startBroker, type TestBroker } from "@odradek/testing";
  const broker: TestBroker = await startBroker({ topics: [{ name: "a", partitions: 2 }] });
  broker.refuse("Produce", "NOT_LEADER_OR_FOLLOWER");
  const kafka = broker.connect();
  const { offset } = await kafka.producer().send({ topic: "a", value: "x" });
  const after: number = offset + 1;
  // @ts-expect-error: there is no such API
  broker.refuse("Nothing", "NONE");
`;

test("the broker for tests needs no other package, and has types", async (house) => {
  const folder = await temporaryFolder("testing");
  try {
    const project = join(folder, "project");
    await installProject(project, tarballs(house, ["testing"]));
    const installed = await readdir(join(project, "node_modules"));
    assert.equal(installed.filter((name) => !name.startsWith(".")), ["@odradek"]);
    const programs = {
      "esm.mjs": 'import { startBroker } from "@odradek/testing";',
      "commonjs.cjs": 'const { startBroker } = require("@odradek/testing");',
    };
    for (const [name, load] of Object.entries(programs)) {
      const use = "startBroker().then((broker) => console.log(typeof broker.address));";
      await writeFile(join(project, name), `${load} ${use}`);
      // Nobody closes it, and the process ends.
      assert.is(run(process.execPath, [name], project), "string\n");
    }
    await writeFile(join(project, "typed.mts"), TYPED);
    const compilerOptions = {
      module: "nodenext",
      target: "es2024",
      strict: true,
      noEmit: true,
      typeRoots: [join(root, "node_modules", "@types")],
      types: ["node"],
    };
    const config = { compilerOptions, files: ["typed.mts"] };
    await writeFile(join(project, "tsconfig.json"), JSON.stringify(config));
    run(process.execPath, [join(root, "node_modules", "typescript", "bin", "tsc")], project);
  } finally {
    await removeFolder(folder);
  }
});

test("packages that were installed elsewhere start a node and stop it in order", async (house) => {
  const folder = await temporaryFolder("installed");
  try {
    await writeFile(join(folder, "package.json"), '{ "name": "elsewhere", "private": true }');
    npm(["install", "--prefer-offline", "--ignore-scripts", ...tarballs(house)], folder);
    const port = await freePort();
    const bin = join(folder, "node_modules", ".bin", "odradek");
    const overrides = [
      `listeners=PLAINTEXT://127.0.0.1:${port}`,
      `log.dirs=${join(folder, "data")}`,
      "odradek.console.listener=127.0.0.1:0",
      // The warning about this closed port shows that the storage thread has loaded the AWS SDK.
      ...s3Config(`http://127.0.0.1:${await freePort()}`),
    ].flatMap((setting) => ["--override", setting]);
    const own = { XDG_CACHE_HOME: join(folder, "cache"), AWS_EC2_METADATA_DISABLED: "true" };
    const env = { ...process.env, ...own };
    const child = spawn(process.execPath, [bin, "start", ...overrides], { cwd: folder, env });
    let output = "";
    let checked: Promise<unknown> | undefined;
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString();
      if (!output.includes(" ready in ") || !output.includes("s3.endpoint.url")) return;
      // A second signal would end it at once.
      checked ??= checkConsole(consoleUrlOf(output), 1)
        .catch((error: unknown) => error)
        .finally(() => child.kill("SIGTERM"));
    });
    child.stderr.on("data", (chunk: Buffer) => (output += chunk.toString()));
    const timer = setTimeout(() => child.kill("SIGKILL"), 60_000);
    const code = await new Promise((resolve) => child.once("close", resolve));
    clearTimeout(timer);
    assert.is(code, 0, output);
    assert.is(await checked, undefined);
    assert.match(output, / ready in \d+ ms on 127\.0\.0\.1:\d+, data in /);
    assert.ok((await readdir(join(folder, "data"))).includes(".kafka_cleanshutdown"));
    // In this order the program answers, with what the launcher has.
    const asked = [bin, "health", "--url", "127.0.0.1:1", "--live"];
    const { status, stdout } = spawnSync(process.execPath, asked, { env, encoding: "utf8" });
    assert.is(status, 1);
    assert.match(stdout, /^not alive: no response from 127\.0\.0\.1:1: /);
  } finally {
    await removeFolder(folder);
  }
});

test("copies of the examples install Odradek's packages only from tarballs", async (house) => {
  await installExamples(join(house.folder, "examples"), (names) => tarballs(house, names));
});

for (const name of EXAMPLES.filter((one) => !THROWAWAY_EXAMPLES.includes(one))) {
  const canRun = name !== "python" || spawnSync("python3", ["-c", "import pip"]).status === 0;
  requiring(test, canRun, "Python")(`a copy of the example ${name} runs`, async (house) => {
    await checkCopiedExample(name, join(house.folder, "examples"));
  });
}

test("npm run example starts a broker and an example in the clone", async () => {
  await checkExampleInClone("avro");
});

test.run();
