// Downloads a pinned Node.js with npm, so that the user's registry, proxy and cache apply.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream, createWriteStream, existsSync } from "node:fs";
import { mkdir, mkdtemp, open, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { npmCommand } from "./npm.mjs";

/** @typedef {{ name: string, version: string, integrity: string }} Pin */

const TAR_BLOCK_BYTES = 512;
const WORK_PREFIX = ".download-";
const ABANDONED_MS = 3_600_000;
const KEPT = /^package\/(package\.json|LICENSE|bin\/node(?:\.exe)?)\0/;

/**
 * Creates the folder `target` with the package, completely or not at all.
 * @param {Pin} pin
 * @param {string} target
 */
export async function downloadRuntime(pin, target) {
  await mkdir(dirname(target), { recursive: true });
  await removeAbandoned(dirname(target));
  const work = await mkdtemp(join(dirname(target), WORK_PREFIX));
  try {
    const tarball = await fetchTarball(pin, work);
    const tar = join(work, "package.tar");
    await pipeline(createReadStream(tarball), createGunzip(), createWriteStream(tar));
    await extract(tar, join(work, "package"));
    await rename(join(work, "package"), target).catch((error) => {
      // A concurrent command may have finished first.
      if (!existsSync(join(target, "package.json"))) throw error;
    });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/** Deletes what killed downloads have left. @param {string} folder */
async function removeAbandoned(folder) {
  for (const name of (await readdir(folder)).filter((one) => one.startsWith(WORK_PREFIX))) {
    const stats = await stat(join(folder, name)).catch(() => undefined);
    if (stats === undefined || Date.now() - stats.mtimeMs < ABANDONED_MS) continue;
    await rm(join(folder, name), { recursive: true, force: true });
  }
}

/** @param {Pin} pin @param {string} folder an empty folder */
async function fetchTarball({ name, version, integrity }, folder) {
  const spec = `${name}@${version}`;
  // Without --force, npm rejects a project whose devEngines name another package manager.
  const flags = [`--pack-destination=${folder}`, "--prefer-offline", "--force", "--loglevel=error"];
  // An npm that runs the install script exports its own flags.
  const inherited = Object.entries(process.env).filter(
    ([key]) => !/^npm_config_(workspaces?|global|json|dry_run)$/i.test(key),
  );
  const { error, status, signal, stderr } = spawnSync(...npmCommand(["pack", spec, ...flags]), {
    // The application's .npmrc is there.
    cwd: process.env["INIT_CWD"],
    env: Object.fromEntries(inherited),
    stdio: ["ignore", "ignore", "pipe"],
    encoding: "utf8",
  });
  if (status !== 0) {
    const cause = error?.message ?? (stderr.trim() || `exited with ${signal ?? status}`);
    throw new Error(`"npm pack ${spec}" failed: ${cause}`);
  }
  const tarball = join(folder, ...(await readdir(folder)));
  const hash = createHash("sha512");
  for await (const chunk of createReadStream(tarball)) hash.update(chunk);
  const found = `sha512-${hash.digest("base64")}`;
  if (found === integrity) return tarball;
  throw new Error(`the registry's ${spec} has the checksum ${found}, expected ${integrity}`);
}

/**
 * Minimal images have no tar. The archive's checksum is verified, and the kept names are short.
 * @param {string} tar
 * @param {string} folder
 */
async function extract(tar, folder) {
  await mkdir(join(folder, "bin"), { recursive: true });
  const file = await open(tar);
  try {
    const header = Buffer.alloc(TAR_BLOCK_BYTES);
    for (let start = 0; ;) {
      const { bytesRead } = await file.read(header, 0, TAR_BLOCK_BYTES, start);
      if (bytesRead === 0 || header[0] === 0) return;
      start += TAR_BLOCK_BYTES;
      const size = Number.parseInt(header.toString("latin1", 124, 136), 8);
      const name = KEPT.exec(header.toString("latin1", 0, 100))?.[1];
      if (name !== undefined) {
        const options = { mode: name.startsWith("bin/") ? 0o755 : 0o644, flush: true };
        const content = createReadStream(tar, { start, end: start + size - 1 });
        await pipeline(content, createWriteStream(join(folder, name), options));
      }
      start += Math.ceil(size / TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES;
    }
  } finally {
    await file.close();
  }
}
