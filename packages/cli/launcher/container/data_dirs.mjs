// Finds the data that another image left in a volume, so that a node does not serve an empty
// cluster beside it. `root` is the container's root directory.

import { accessSync, constants, existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { DATA_DIRS, OWN_DATA_DIR } from "./images.mjs";
import { logDirsIn } from "./misplaced.mjs";

const IGNORED = "ODRADEK_IGNORE_DATA_DIRS";
const META_FILE = "meta.properties";
const METADATA_LOG = "__cluster_metadata-0";

/** @typedef {{ root: string, env: import("./images.mjs").Environment }} Container */

/**
 * The directory of a node without log.dirs: the one with a cluster, or else the one in a volume.
 * @param {Container} container
 * @param {string | undefined} metadataDir
 */
export function defaultDataDir(container, metadataDir) {
  const own = join(container.root, OWN_DATA_DIR);
  const known = knownDirs(container).filter((dir) => !metadataDir || !isSame(dir, metadataDir));
  const used = known
    .filter(mayHaveCluster)
    .filter((dir, i, all) => all.findIndex((other) => isSame(dir, other)) === i);
  if (used.length > 1) {
    throw new Error(
      `Cannot choose a log directory: ${used.join(" and ")} each have a cluster; ` +
        "set KAFKA_LOG_DIRS to the one to serve",
    );
  }
  const volumes = volumesOf(container.root);
  const mounted = known.filter((dir) => volumes.some((path) => isWithin(dir, path)));
  return used[0] ?? (mounted.includes(own) ? own : (mounted[0] ?? own));
}

/**
 * Throws if the node would format one of `dirs` while it leaves a cluster unused, or if it has
 * permission for none of them. The node itself handles the failure of only some.
 * @param {string[]} dirs
 * @param {Container} container
 * @param {string} nodeId
 */
export function checkDataDirs(dirs, container, nodeId) {
  const fresh = dirs.find((dir) => !mayHaveCluster(dir));
  const volumes = dirs.some(mayHaveCluster) ? [] : volumesOf(container.root);
  const misplaced = volumes.flatMap((volume) => logDirsIn(volume, nodeId));
  const unused = knownDirs(container, misplaced).find(
    (known) => mayHaveCluster(known) && !dirs.some((dir) => isSame(dir, known)),
  );
  if (fresh !== undefined && unused !== undefined) {
    throw new Error(
      `Cannot format ${fresh} while ${unused} has a cluster: set KAFKA_LOG_DIRS=${unused} to ` +
        `serve it, or ${IGNORED}=${unused} to start without it`,
    );
  }
  const [first] = dirs;
  if (first === undefined || !dirs.every(isDenied)) return;
  const { uid, gid } = statSync(nearestExisting(join(first, META_FILE)));
  const user = `${process.getuid?.()}:${process.getgid?.()}`;
  throw new Error(
    `Cannot write to ${first} as user ${user}: run the container as its owner ` +
      `(user: "${uid}:${gid}" in Compose), or run chown -R ${user} on the volume`,
  );
}

/**
 * Warnings for a volume that is meant for the data, but does not get it.
 * @param {string[]} dirs @param {string} root
 */
export function unusedVolumeNotes(dirs, root) {
  const volumes = volumesOf(root);
  const own = join(root, OWN_DATA_DIR);
  // The image's anonymous volume covers this part of a volume that is mounted above it.
  const holdsData = (/** @type {string} */ path) =>
    dirs.some((dir) => isWithin(dir, path) && (!isWithin(dir, own) || isWithin(path, own)));
  if (volumes.some(holdsData)) return [];
  return volumes
    .filter((path) => DATA_DIRS.some((dir) => isWithin(join(root, dir), path)))
    .map(
      (path) =>
        `Warning: the records are not stored in the volume at ${path}, so a new container ` +
        `starts empty; mount the volume at ${dirs[0]}`,
    );
}

/** @param {string} path @param {string} folder */
function isWithin(path, folder) {
  return `${path}/`.startsWith(`${folder}/`);
}

/** @param {string} dir */
export function isFormatted(dir) {
  return existsSync(join(dir, META_FILE));
}

/** @param {Container} container @param {string[]} others */
function knownDirs({ root, env }, others = []) {
  const ignored = (env[IGNORED] ?? "").split(",").map((dir) => resolve(dir.trim()));
  const all = [...DATA_DIRS.map((dir) => join(root, dir)), ...others];
  return all.filter((dir) => !ignored.includes(dir));
}

/**
 * A directory that cannot be read is not known to be empty.
 * @param {string} dir
 */
function mayHaveCluster(dir) {
  return [META_FILE, METADATA_LOG].some(
    (name) => !["ENOENT", "ENOTDIR"].includes(accessError(join(dir, name), constants.F_OK)),
  );
}

/** @param {string} dir */
function isDenied(dir) {
  const paths = [nearestExisting(dir), join(dir, METADATA_LOG)];
  return paths.some((path) => accessError(path, constants.W_OK) === "EACCES");
}

/** @param {string} path @param {number} mode */
function accessError(path, mode) {
  try {
    accessSync(path, mode);
    return "";
  } catch (error) {
    return String(/** @type {NodeJS.ErrnoException} */ (error).code);
  }
}

/** @param {string} path @returns {string} */
function nearestExisting(path) {
  return existsSync(path) ? path : nearestExisting(dirname(path));
}

/**
 * One volume can be mounted at two paths.
 * @param {string} path @param {string} other
 */
function isSame(path, other) {
  const [a, b] = [path, other].map((one) => {
    const stats = existsSync(one) ? statSync(one, { bigint: true }) : undefined;
    return stats === undefined ? resolve(one) : `${stats.dev}:${stats.ino}`;
  });
  return a === b;
}

/**
 * The writable mount points that the user chose. /tmp is scratch space, and a source named by 64
 * hexadecimal digits is the anonymous volume that the engine creates for the image.
 * @param {string} root
 */
function volumesOf(root) {
  const table = join(root, "/proc/self/mountinfo");
  const lines = existsSync(table) ? readFileSync(table, "utf8").split("\n") : [];
  return lines.flatMap((line) => {
    const [, , , source = "", path = "/", options = ""] = line.split(" ");
    const isAnonymous = path === OWN_DATA_DIR && /\/[0-9a-f]{64}(\/_data)?$/.test(source);
    const isSystem = /^\/(|tmp|(proc|sys|dev)(\/.*)?)$/.test(path);
    const isChosen = options.startsWith("rw") && !isAnonymous && !isSystem;
    return isChosen ? [join(root, path)] : [];
  });
}
