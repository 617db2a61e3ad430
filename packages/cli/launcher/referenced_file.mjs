// Reads a file that a reference in a configuration names: a small regular one, which lies where the
// provider may look.

import { isAbsolute, resolve, sep } from "node:path";
import { closeSync, constants, fstatSync, openSync, readSync, realpathSync } from "./fs.mjs";

/** The largest file that a reference may name. Kafka has no limit. */
const REFERENCED_BYTES_MAX = 1024 * 1024;

/** @type {import("@odradek/base/texts/references").ReadReferenced} */
export function readReferencedFile(path, allowed) {
  try {
    const problem = problemOfPlace(path, allowed);
    return problem === undefined ? readSmall(path) : { problem };
  } catch (error) {
    const { code } = /** @type {NodeJS.ErrnoException} */ (error);
    if (code === undefined) throw error;
    if (code === "ENOENT") return { problem: `"${path}" does not exist` };
    return { problem: `cannot read "${path}": ${code}` };
  }
}

/**
 * The path must lie in an allowed one as it is written, as in Kafka, and also once all links are
 * followed. Kubernetes mounts secrets as links within their folder.
 * @param {string} path
 * @param {readonly string[]} allowed
 */
function problemOfPlace(path, allowed) {
  if (allowed.length === 0) return undefined;
  const relative = allowed.find((one) => !isAbsolute(one));
  if (relative !== undefined) return `allowed.paths must be absolute, but "${relative}" is not`;
  const place = `allowed.paths of its provider (${allowed.join(", ")})`;
  if (!allowed.some((one) => isWithin(resolve(path), resolve(one)))) {
    return `"${path}" is outside ${place}`;
  }
  const real = realpathSync(path);
  if (allowed.some((one) => isWithin(real, realPath(one)))) return undefined;
  return `"${path}" is a link to "${real}", which is outside ${place}`;
}

/** @param {string} path */
function realPath(path) {
  try {
    return realpathSync(path);
  } catch {
    return resolve(path);
  }
}

/**
 * @param {string} path
 * @param {string} folder
 */
function isWithin(path, folder) {
  return path === folder || path.startsWith(folder.endsWith(sep) ? folder : folder + sep);
}

/**
 * Opens without waiting, since a pipe would block the start until a process writes to it.
 * @param {string} path
 */
function readSmall(path) {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    if (!fstatSync(file).isFile()) return { problem: `"${path}" is not a regular file` };
    const bytes = new Uint8Array(REFERENCED_BYTES_MAX + 1);
    let length = 0;
    for (let read = 1; read > 0 && length < bytes.length; length += read) {
      read = readSync(file, bytes, length, bytes.length - length, null);
    }
    if (length < bytes.length) return { bytes: bytes.slice(0, length) };
    return { problem: `"${path}" is larger than ${REFERENCED_BYTES_MAX} bytes` };
  } finally {
    closeSync(file);
  }
}
