// Finds the data that another image left in a volume, so that a node does not serve an empty
// cluster beside it. `root` is the container's root directory.

import { accessSync, constants, existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { DATA_DIRS, OWN_DATA_DIR } from "./images.mjs";
import { logDirsIn } from "./misplaced.mjs";

const IGNORED = "ODRADEK_IGNORE_DATA_DIRS";
const ALLOW_EPHEMERAL = "ODRADEK_ALLOW_EPHEMERAL_DATA";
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
 * Throws if the node would format one of `dirs` while it leaves a cluster or a volume unused, or
 * if it cannot write to them. Returns warnings.
 * @param {string[]} dirs
 * @param {Container} container
 * @param {ReadonlyMap<string, string>} settings
 */
export function checkDataDirs(dirs, container, settings) {
  const nodeId = settings.get("node.id") ?? settings.get("broker.id") ?? "1";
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
  checkPermissions(dirs);
  return checkPersistence(dirs, container);
}

/**
 * The node itself handles the failure of only some directories.
 * @param {string[]} dirs
 */
function checkPermissions(dirs) {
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
 * Throws if a new directory would not outlive the container, although a volume is meant for the
 * data. For one that has data already it returns a warning, since a stop would hide that data.
 * @param {string[]} dirs @param {Container} container
 */
function checkPersistence(dirs, container) {
  const { root, env } = container;
  const mounts = mountsOf(root);
  const volume = volumesOf(root).find((path) =>
    knownDirs(container).some((dir) => isWithin(dir, path)),
  );
  if (volume === undefined || env[ALLOW_EPHEMERAL] === "true") return [];
  // The image's anonymous volume covers a part of a volume that is mounted above it.
  const innermostFirst = mounts.toReversed().sort((a, b) => b.path.length - a.path.length);
  return dirs.flatMap((dir) => {
    const existing = nearestExisting(dir);
    const real = join(realpathSync(existing), relative(existing, dir));
    if (innermostFirst.find(({ path }) => isWithin(real, path))?.isChosen) return [];
    const cause = `is not stored in the volume at ${volume}, so a new container starts empty`;
    if (mayHaveCluster(dir)) {
      return [`Warning: ${dir} ${cause}; stop the node, and copy the directory into a volume`];
    }
    throw new Error(
      `Cannot format ${dir}: it ${cause}; mount a volume at exactly ${dir}, or set ` +
        `${ALLOW_EPHEMERAL}=true`,
    );
  });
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

/** @param {string} root */
function volumesOf(root) {
  return mountsOf(root).flatMap(({ path, isChosen }) => (isChosen ? path : []));
}

/**
 * `isChosen`: a writable mount of the user. /tmp is scratch space, and a source named by 64
 * hexadecimal digits is the anonymous volume that the engine creates for the image.
 * @param {string} root
 */
function mountsOf(root) {
  const table = join(root, "/proc/self/mountinfo");
  const lines = existsSync(table) ? readFileSync(table, "utf8").split("\n") : [];
  return lines.map((line) => {
    const [, , , source = "", path = "/", options = ""] = line.split(" ");
    const isAnonymous = path === OWN_DATA_DIR && /\/[0-9a-f]{64}(\/_data)?$/.test(source);
    const isSystem = /^\/(|tmp|(proc|sys|dev)(\/.*)?)$/.test(path);
    const isChosen = options.startsWith("rw") && !isAnonymous && !isSystem;
    return { path: join(root, path.replaceAll("\\040", " ")), isChosen };
  });
}
