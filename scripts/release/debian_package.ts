// Builds a Debian package from the folder of a Linux archive and the files in debian/.

import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { filesBelow, installFile } from "./files.ts";
import type { Release } from "./tree.ts";

export const DEBIAN_ARCHITECTURES: Readonly<Record<string, string>> = {
  "linux-x64": "amd64",
  "linux-arm64": "arm64",
};

const HOME = "usr/lib/odradek/package";
const DOC = "usr/share/doc/odradek";
/** Debian's policy requires this reference instead of the licence's terms. */
const APACHE_FILE = "/usr/share/common-licenses/Apache-2.0";
const APACHE_TERMS =
  /TERMS AND CONDITIONS FOR USE.{0,12000}?any such warranty or additional liability\./gs;
const APACHE_APPENDIX = /APPENDIX: How to apply the Apache.{0,800}?third-party archives\./gs;

/** From debian/. */
const COPIED = {
  "postinst": "DEBIAN/postinst",
  "prerm": "DEBIAN/prerm",
  "postrm": "DEBIAN/postrm",
  "odradek": "usr/bin/odradek",
  "snapshot": "usr/lib/odradek/snapshot",
  "odradek.service": "usr/lib/systemd/system/odradek.service",
  "default": "etc/default/odradek",
  "needrestart.conf": "etc/needrestart/conf.d/odradek.conf",
  "lintian-overrides": "usr/share/lintian/overrides/odradek",
};

/** From the archive. A target that ends in .gz is compressed. */
const MOVED = {
  "config/server.properties": "etc/odradek/server.properties",
  "share/completions/odradek.bash": "usr/share/bash-completion/completions/odradek",
  "share/completions/odradek.zsh": "usr/share/zsh/vendor-completions/_odradek",
  "share/completions/odradek.fish": "usr/share/fish/vendor_completions.d/odradek.fish",
  "share/man/man1/odradek.1": "usr/share/man/man1/odradek.1.gz",
  "share/manual": `${DOC}/manual`,
  "CHANGELOG.md": `${DOC}/changelog.gz`,
};

/** A tilde sorts a prerelease before its release. */
export function debianVersion(version: string): string {
  return `${version.replace("-", "~")}-1`;
}

/** Returns the name of the file that it writes to `release.output`. */
export function buildDebianPackage(tree: string, architecture: string, release: Release): string {
  const stage = `${tree}.debian`;
  cpSync(tree, join(stage, HOME), { recursive: true, verbatimSymlinks: true });
  arrangeFiles(stage);
  installFile(join(stage, DOC, "copyright"), copyright(tree));
  installFile(join(stage, DOC, "changelog.Debian.gz"), gzipSync(changelog(release), { level: 9 }));
  writeControlFiles(stage, architecture, release);
  // GitHub would rename a file with a tilde, and its checksum would not be found.
  const name = `odradek_${release.version}-1_${architecture}.deb`;
  const compression = release.isFast ? ["-Zgzip", "-z1"] : ["-Zxz"];
  const args = [...compression, "--root-owner-group", "--build", stage, join(release.output, name)];
  const env = { ...process.env, SOURCE_DATE_EPOCH: String(release.date.getTime() / 1000) };
  execFileSync("dpkg-deb", args, { env });
  return name;
}

function arrangeFiles(stage: string): void {
  for (const [from, to] of Object.entries(COPIED)) {
    const text = template(from);
    installFile(join(stage, to), text, text.startsWith("#!") ? 0o755 : 0o644);
  }
  for (const [from, to] of Object.entries(MOVED)) {
    const target = join(stage, to);
    mkdirSync(dirname(target), { recursive: true });
    renameSync(join(stage, HOME, from), target);
    if (to.endsWith(".gz")) installFile(target, gzipSync(readFileSync(target), { level: 9 }));
  }
  for (const path of ["config", "share", "LICENSE", "NOTICE", "THIRD_PARTY_LICENSES"]) {
    rmSync(join(stage, HOME, path), { recursive: true });
  }
}

function writeControlFiles(stage: string, architecture: string, release: Release): void {
  const files = filesBelow(stage).filter((path) => !path.startsWith("DEBIAN/"));
  const conffiles = files.filter((path) => path.startsWith("etc/"));
  const sums = files
    .filter((path) => !conffiles.includes(path))
    .map((path) => `${hash("md5", readFileSync(join(stage, path)))}  ${path}\n`);
  const sizesKiB = files.map((path) => Math.ceil(statSync(join(stage, path)).size / 1024));
  const control = [
    "Package: odradek",
    `Version: ${debianVersion(release.version)}`,
    `Architecture: ${architecture}`,
    `Maintainer: ${release.maintainer}`,
    `Installed-Size: ${sizesKiB.reduce((sum, size) => sum + size)}`,
    template("control"),
  ];
  installFile(join(stage, "DEBIAN/control"), control.join("\n"));
  installFile(join(stage, "DEBIAN/conffiles"), conffiles.map((path) => `/${path}\n`).join(""));
  installFile(join(stage, "DEBIAN/md5sums"), sums.join(""));
}

function copyright(tree: string): string {
  const read = (name: string): string => readFileSync(join(tree, name), "utf8");
  const notice = read("NOTICE").replace("see LICENSE", `see ${APACHE_FILE}`);
  const licences = read("THIRD_PARTY_LICENSES").replace(APACHE_TERMS, `See ${APACHE_FILE}.`);
  return `${notice}\n${licences.replace(APACHE_APPENDIX, "")}`;
}

function changelog({ version, maintainer, date }: Release): string {
  return `odradek (${debianVersion(version)}) stable; urgency=medium

  * Odradek ${version}. changelog.gz lists the changes.

 -- ${maintainer}  ${date.toUTCString().replace("GMT", "+0000")}
`;
}

function template(name: string): string {
  return readFileSync(join(import.meta.dirname, "debian", name), "utf8");
}
