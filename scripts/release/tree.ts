// Assembles the folder that an archive contains, and that a Debian package is made from.

import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { COMPLETION_SCRIPTS } from "../../packages/cli/completion/scripts.ts";
import { root } from "../checks/sources.ts";
import { bundle } from "../packaging/bundle.ts";
import { nodePin } from "../packaging/node_pins.ts";
import { type Sbom, sbomOf, workspaceSbom } from "../packaging/sbom.ts";
import { filesBelow, installFile } from "./files.ts";
import { thirdPartyLicences } from "./licences.ts";
import {
  downloadPackages,
  extractPackage,
  type LockedPackage,
  lockedPackages,
} from "./locked_packages.ts";
import { manPage } from "./man_page.ts";
import { isShipped, pruneUnreachable } from "./pruning.ts";

export interface Release {
  readonly version: string;
  /** The modification time of all files. */
  readonly date: Date;
  /** `Name <address>`. */
  readonly maintainer: string;
  readonly output: string;
  /** Uses the fastest compression, for tests. */
  readonly isFast: boolean;
}

const DOWNLOADS = join(root, "dist", "downloads");
const MODULES = "lib/node_modules";

export async function assembleTree(
  tree: string,
  platform: string,
  release: Release,
): Promise<void> {
  const libraries = lockedPackages(JSON.parse(read("package-lock.json")), platform);
  const runtime = { ...nodePin(platform), license: "MIT", path: "node" };
  const packages = [...libraries, runtime];
  const complete = `${tree}.packages`;
  downloadPackages(packages, DOWNLOADS);
  for (const one of packages) extractPackage(one, DOWNLOADS, join(complete, one.path));
  for (const { name, path } of libraries) {
    copyFiles(join(complete, path), join(tree, "lib", path), (file) => isShipped(name, file));
  }
  const node = readFileSync(join(complete, runtime.path, "bin/node"));
  installFile(join(tree, "runtime/node"), node, 0o755);
  await addOwnCode(join(tree, MODULES, "@odradek"));
  await pruneUnreachable(join(tree, MODULES));
  addCommands(tree, platform);
  addDocuments(tree, release);
  if (platform.startsWith("linux")) addUnit(tree);
  installFile(join(tree, "THIRD_PARTY_LICENSES"), await thirdPartyLicences(packages, complete));
  const bill = sbom(libraries, runtime);
  installFile(join(tree, "sbom.cdx.json"), `${JSON.stringify(bill, null, 1)}\n`);
}

/** The bundle, and the plain JavaScript that launches it. */
async function addOwnCode(scope: string): Promise<void> {
  const isLauncher = (path: string) => /^(package\.json|launcher\/.*\.mjs)$/.test(path);
  copyFiles(join(root, "packages", "cli"), join(scope, "cli"), isLauncher);
  await bundle(join(scope, "cli"));
}

function addCommands(tree: string, platform: string): void {
  const script = read("scripts/release/archive/odradek").replaceAll("@PLATFORM@", platform);
  installFile(join(tree, "bin/odradek"), script, 0o755);
  mkdirSync(join(tree, "lib/programs"));
  for (const name of Object.keys(JSON.parse(read("packages/cli/package.json")).bin)) {
    if (name !== "odradek") symlinkSync("odradek", join(tree, "bin", name));
    // The launcher selects a tool by the name under which it runs.
    symlinkSync(
      "../node_modules/@odradek/cli/launcher/odradek.mjs",
      join(tree, "lib/programs", name),
    );
  }
}

function addDocuments(tree: string, { version, date }: Release): void {
  for (const name of ["LICENSE", "NOTICE", "CHANGELOG.md"])
    installFile(join(tree, name), read(name));
  installFile(join(tree, "VERSION"), `${version}\n`);
  installFile(
    join(tree, "config/server.properties"),
    read("scripts/release/archive/server.properties"),
  );
  installFile(join(tree, "share/man/man1/odradek.1"), manPage(version, date));
  for (const [shell, script] of Object.entries(COMPLETION_SCRIPTS)) {
    installFile(join(tree, `share/completions/odradek.${shell}`), script);
  }
  copyFiles(join(root, "docs"), join(tree, "share/manual"), () => true);
}

/** The Debian package's unit, for an archive in /opt/odradek. */
function addUnit(tree: string): void {
  const unit = read("scripts/release/debian/odradek.service")
    .replace("/usr/bin/", "/opt/odradek/bin/")
    .replace("man:odradek(1) file:/usr/share/doc/odradek/", "file:/opt/odradek/share/");
  installFile(join(tree, "config/odradek.service"), unit);
}

/** Exactly the packages of one platform, and its Node.js. */
function sbom(packages: readonly LockedPackage[], runtime: LockedPackage): Sbom {
  const names = new Set(packages.map(({ name }) => name));
  const isExcluded = (name: string): boolean => !name.startsWith("@odradek/") && !names.has(name);
  const found = sbomOf(workspaceSbom(), "@odradek/cli", { isExcluded });
  const missing = names.difference(new Set(found.components.map(({ name }) => name)));
  if (missing.size > 0) throw new Error(`The SBOM lacks ${[...missing].join(", ")}`);
  const node = nodeComponent(runtime);
  const ref = node["bom-ref"];
  const dependencies = found.dependencies.map((one) =>
    one.ref === found.metadata.component["bom-ref"]
      ? { ...one, dependsOn: [...one.dependsOn, ref] }
      : one,
  );
  return {
    ...found,
    components: [...found.components, node],
    dependencies: [...dependencies, { ref, dependsOn: [] }],
  };
}

/** Scanners recognize Node.js by its CPE. */
function nodeComponent({ name, version, integrity, license }: LockedPackage) {
  const sha512 = Uint8Array.fromBase64(integrity.replace("sha512-", "")).toHex();
  return {
    "bom-ref": `${name}@${version}`,
    type: "application",
    name,
    version,
    scope: "required",
    purl: `pkg:npm/${name}@${version}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
    hashes: [{ alg: "SHA-512", content: sha512 }],
    licenses: [{ license: { id: license } }],
  };
}

function copyFiles(from: string, to: string, isCopied: (path: string) => boolean): void {
  for (const path of filesBelow(from).filter(isCopied)) {
    const bytes = readFileSync(join(from, path));
    installFile(join(to, path), bytes, bytes.toString("latin1", 0, 2) === "#!" ? 0o755 : 0o644);
  }
}

function read(path: string): string {
  return readFileSync(join(root, path), "utf8");
}
