// The manifests agree: what npm reads in one place is what another says.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { VERSION } from "@odradek/base/version";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODE_MAJOR } from "../../packages/cli/launcher/requirements.mjs";
import { LIBRARIES } from "../../test/packaging/packed.ts";
import { root, sources } from "../checks/sources.ts";
import { packageNames } from "./build.ts";
import { EMBEDDED } from "./libraries.ts";
import { NODE_PINS } from "./node_pins.ts";

const test = suite("manifests");

interface Manifest {
  readonly version: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly bin?: Readonly<Record<string, string>>;
  readonly engines?: Readonly<Record<string, string>>;
}

const FIELDS = [
  "version",
  "dependencies",
  "optionalDependencies",
  "peerDependencies",
  "devDependencies",
  "bin",
  "engines",
] as const;

async function read<T>(path: string): Promise<T> {
  return JSON.parse(await readFile(join(root, path), "utf8")) as T;
}

/** By folder, "" being the root's. */
async function manifests(): Promise<ReadonlyMap<string, Manifest>> {
  const folders = ["", ...(await packageNames()).map((name) => `packages/${name}`)];
  const all = folders.map(async (folder) =>
    [folder, await read<Manifest>(join(folder, "package.json"))] as const
  );
  return new Map(await Promise.all(all));
}

test("package-lock.json says what the manifests say, or npm install would change it", async () => {
  const { packages } = await read<{ packages: Record<string, Manifest> }>("package-lock.json");
  for (const [folder, manifest] of await manifests()) {
    for (const field of FIELDS) {
      // npm leaves out what is empty.
      const said = manifest[field] ?? {};
      assert.equal(packages[folder]?.[field] ?? {}, said, `${folder} ${field}`);
    }
  }
});

test("the root package has the version of all, and depends on what they can use", async () => {
  const all = await manifests();
  const own = all.get("");
  assert.is(own?.version, VERSION);
  const wanted: Record<string, string> = {};
  for (const [folder, manifest] of all) {
    if (folder === "") continue;
    const { version, dependencies, optionalDependencies, peerDependencies } = manifest;
    // It has the version of what it takes the place of.
    if (folder !== "packages/kafkajs") assert.is(version, own?.version);
    const libraries = { ...dependencies, ...optionalDependencies, ...peerDependencies };
    for (const [name, range] of Object.entries(libraries)) {
      if (name.startsWith("@odradek/")) assert.is(range, own?.version, name);
      else wanted[name] = range;
    }
  }
  assert.equal(own?.dependencies, wanted);
});

/** The names that a package manager may look up for the package, even an optional peer's. */
function fetched(manifest: Manifest | undefined): string[] {
  const { dependencies, optionalDependencies, peerDependencies } = manifest ?? {};
  return Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies });
}

test("no library fetches an unpublished name, and each fetches what its parts need", async () => {
  const all = await manifests();
  const fetchedBy = (name: string): string[] => fetched(all.get(`packages/${name}`));
  for (const name of LIBRARIES) {
    const own = fetchedBy(name);
    assert.equal(own.filter((one) => one.startsWith("@odradek/")), [], name);
    const needed = EMBEDDED[name]?.flatMap(fetchedBy) ?? [];
    // Only servers use these parts of the network package.
    const covered = [...own, "jose", "pino"];
    assert.equal(needed.filter((one) => !covered.includes(one)), [], name);
  }
});

test("all packages require the Node.js of the releases, and none installs one", async () => {
  const { packages } = await read<{ packages: object }>("package-lock.json");
  for (const { name, version } of Object.values(NODE_PINS)) {
    assert.is(Number.parseInt(version, 10), NODE_MAJOR, name);
    assert.not(`node_modules/${name}` in packages, name);
  }
  for (const [folder, { engines }] of await manifests()) {
    const isCommand = folder === "" || folder === "packages/cli";
    assert.equal(engines, { node: isCommand ? `${NODE_MAJOR}.x` : `>=${NODE_MAJOR}` }, folder);
  }
});

test("the chart, and the image tags and file names in the manual, have the version", async () => {
  const chart = await readFile(join(root, "charts/odradek/Chart.yaml"), "utf8");
  for (const key of ["version", "appVersion"]) assert.match(chart, `\n${key}: ${VERSION}\n`);
  const pages = [...(await sources("docs", [".md"])), ...(await sources("packages", [".md"]))];
  const outdated = pages.flatMap(({ path, text }) =>
    [...text.matchAll(/odradek(?::|-|-testing-)(\d+\.\d+\.\d+(?:-dev)?)/g)]
      .filter(([, version]) => version !== VERSION)
      // Testcontainers takes the tag for a version of cp-kafka.
      .filter(([found]) => !(path.endsWith("/testcontainers.md") && found === "odradek:8.0.0"))
      .map(([found]) => `${path}: ${found}`)
  );
  assert.equal(outdated, []);
});

test("unreleased changes have a -dev version, and no released version is reused", async () => {
  const changelog = await readFile(join(root, "CHANGELOG.md"), "utf8");
  assert.is(/^## (.+)/m.exec(changelog)?.[1], VERSION.endsWith("-dev") ? "Unreleased" : VERSION);
  // A commit cannot contain its own hash, so a row with a hash belongs to an earlier commit.
  const releases = await readFile(join(root, "RELEASING.md"), "utf8");
  assert.not.match(releases, `\n| ${VERSION.replace("-dev", "")} | \``);
});

test.run();
