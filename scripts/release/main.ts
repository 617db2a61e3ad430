// Builds the release files: an archive and an SBOM for each platform, Debian packages, and their
// checksums.

import { execFileSync, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { VERSION } from "@odradek/base/version";
import { root } from "../checks/sources.ts";
import { buildDebianPackage, DEBIAN_ARCHITECTURES } from "./debian_package.ts";
import { assembleTree, type Release } from "./tree.ts";

const PLATFORMS = ["linux-x64", "linux-arm64", "darwin-x64", "darwin-arm64"];
const ARCHIVE_BYTES_MAX = 60_000_000;
/** Including links. */
const ARCHIVE_FILES_MAX = 2000;
const RELEASE_FILE = /^(SHA256SUMS|odradek[-_].*\.(tar\.gz|deb|cdx\.json))$/;

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      "out": { type: "string" },
      "tag": { type: "string" },
      "fast": { type: "boolean", default: false },
    },
  });
  const platforms = positionals.length > 0 ? [...new Set(positionals)] : PLATFORMS;
  checkPlatforms(platforms);
  if (values.tag !== undefined) checkTag(values.tag);
  const output = resolve(values.out ?? join(root, "dist", "release"));
  const release = { version: VERSION, output, isFast: values.fast, ...origin() };
  process.umask(0o022);
  if (values.out === undefined) fs.rmSync(output, { recursive: true, force: true });
  fs.mkdirSync(output, { recursive: true });
  if (fs.readdirSync(output).some((name) => RELEASE_FILE.test(name))) {
    throw new Error(`${output} already has release files: delete them, or choose another --out`);
  }
  // The bundle names its sources relative to the working directory.
  process.chdir(root);
  let sums = "";
  for (const platform of platforms) {
    console.log(`building ${platform}`);
    for (const name of await buildPlatform(platform, release)) {
      const bytes = fs.readFileSync(join(output, name));
      sums += `${hash("sha256", bytes)}  ${name}\n`;
      console.log(`  ${name}: ${(bytes.length / 1e6).toFixed(1)} MB`);
    }
  }
  fs.writeFileSync(join(output, "SHA256SUMS"), sums);
  console.log(`wrote the files and SHA256SUMS to ${output}`);
}

function checkPlatforms(platforms: readonly string[]): void {
  const unknown = platforms.find((one) => !PLATFORMS.includes(one));
  if (unknown !== undefined) {
    throw new Error(`Unknown platform "${unknown}": expected ${PLATFORMS.join(", ")}`);
  }
  const versionOf = (tool: string): string => `${spawnSync(tool, ["--version"]).stdout ?? ""}`;
  if (!versionOf("tar").includes("GNU")) throw new Error("tar is not GNU tar: build on Linux");
  if (platforms.some((one) => one in DEBIAN_ARCHITECTURES) && !versionOf("dpkg-deb")) {
    throw new Error("dpkg-deb is missing: install the package dpkg");
  }
}

function checkTag(tag: string): void {
  if (tag !== `v${VERSION}`) {
    throw new Error(`The tag ${tag} does not match packages/base/version.ts: expected v${VERSION}`);
  }
  const changes = git("status", "--porcelain");
  if (changes !== "") throw new Error(`Commit or remove these changes first:\n${changes}`);
}

/** From Debian's usual variables, or else from the last commit. */
function origin(): Pick<Release, "date" | "maintainer"> {
  const read = (variable: string, format: string): string =>
    process.env[variable] || git("log", "-1", `--format=${format}`);
  const seconds = read("SOURCE_DATE_EPOCH", "%ct");
  if (!/^\d{1,11}$/.test(seconds)) {
    throw new Error(`Invalid SOURCE_DATE_EPOCH "${seconds}": expected seconds since 1970`);
  }
  const maintainer = `${read("DEBFULLNAME", "%an")} <${read("DEBEMAIL", "%ae")}>`;
  return { date: new Date(Number(seconds) * 1000), maintainer };
}

function git(...args: string[]): string {
  return execFileSync("git", args, { cwd: root, encoding: "utf8" }).trim();
}

/** Returns the names of the files. */
async function buildPlatform(platform: string, release: Release): Promise<string[]> {
  // Outside the repository, whose node_modules would hide a missing dependency.
  using work = fs.mkdtempDisposableSync(join(tmpdir(), "odradek-release-"));
  const tree = join(work.path, `odradek-${release.version}-${platform}`);
  await assembleTree(tree, platform, release);
  const sbom = `${basename(tree)}.cdx.json`;
  fs.copyFileSync(join(tree, "sbom.cdx.json"), join(release.output, sbom));
  const names = [buildArchive(tree, release), sbom];
  const architecture = DEBIAN_ARCHITECTURES[platform];
  if (architecture !== undefined) names.push(buildDebianPackage(tree, architecture, release));
  return names;
}

function buildArchive(tree: string, { output, date, isFast }: Release): string {
  const name = `${basename(tree)}.tar.gz`;
  const listing = execFileSync(
    "tar",
    [
      ...["--create", "--verbose", "--format=gnu", "--sort=name", `--mtime=${date.toISOString()}`],
      ...["--owner=0", "--group=0", "--numeric-owner", "-I", isFast ? "gzip -n -1" : "gzip -n"],
      ...["-f", join(output, name), "-C", dirname(tree), basename(tree)],
    ],
    { stdio: "pipe" },
  );
  const files = listing
    .toString()
    .trimEnd()
    .split("\n")
    .filter((path) => !path.endsWith("/")).length;
  const bytes = fs.statSync(join(output, name)).size;
  if (files > ARCHIVE_FILES_MAX || (bytes > ARCHIVE_BYTES_MAX && !isFast)) {
    throw new Error(
      `${name} has ${files} files and ${bytes} bytes, but the limits are ` +
        `${ARCHIVE_FILES_MAX} and ${ARCHIVE_BYTES_MAX}: see scripts/release/pruning.ts`,
    );
  }
  console.log(`  ${files} files`);
  return name;
}

try {
  await main();
} catch (error) {
  console.error(`release: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
