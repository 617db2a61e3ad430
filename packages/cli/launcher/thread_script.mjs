// Runs the bundled script of a thread with a code cache. Node's own cache is created before a
// module runs, so it lacks every function that V8 compiles on the first call. This one is created
// after the node has started.

// An import would evaluate all lazy exports of these modules.
const { subscribe } = process.getBuiltinModule("node:diagnostics_channel");
const fs = process.getBuiltinModule("node:fs");
const { createRequire } = process.getBuiltinModule("node:module");
const { basename, join } = process.getBuiltinModule("node:path");
const { fileURLToPath } = process.getBuiltinModule("node:url");
const { debuglog } = process.getBuiltinModule("node:util");
const { cachedDataVersionTag } = process.getBuiltinModule("node:v8");
const { Script } = process.getBuiltinModule("node:vm");
const { crc32 } = process.getBuiltinModule("node:zlib");

/** As in network/code_cache.ts. */
const SAVE_CHANNEL = "odradek.code-cache.save";
/** A cache file begins with the CRC-32 of the script and of the code. V8 verifies neither. */
const HEADER_BYTES = 8;
const debug = debuglog("odradek");

/** @param {URL} url a file that holds a function of `require` and of its own URL */
export function runThreadScript(url) {
  const filename = fileURLToPath(url);
  const source = fs.readFileSync(filename);
  const sourceCrc = crc32(source);
  const text = source.toString();
  release(source);
  const cachedData = withCacheFile(filename, (path) => readCache(path, sourceCrc));
  const script = new Script(text, { filename, cachedData });
  if (cachedData !== undefined) release(cachedData);
  if (cachedData === undefined || script.cachedDataRejected) {
    subscribe(SAVE_CHANNEL, () => {
      withCacheFile(filename, (path) => writeCache(path, sourceCrc, script.createCachedData()));
    });
  }
  script.runInThisContext()(createRequire(url), url.href);
}

/**
 * Frees the memory now: the first full collection is seconds away.
 * @param {Buffer<ArrayBuffer>} bytes
 */
function release({ buffer, length }) {
  if (length > Buffer.poolSize) buffer.transfer(0);
}

/**
 * Returns undefined if the cache is disabled or inaccessible, which only slows the start down.
 * @template T
 * @param {string} filename
 * @param {(path: string) => T} use
 */
function withCacheFile(filename, use) {
  const folder = process.env["NODE_COMPILE_CACHE"];
  if (!folder || process.env["NODE_DISABLE_COMPILE_CACHE"]) return undefined;
  // The tag covers V8's version and current flags.
  const key = [crc32(filename), cachedDataVersionTag(), process.getuid?.()].join("-");
  try {
    return use(join(folder, `${basename(filename, ".js")}-${key}.code`));
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === undefined) throw error;
    debug("Cannot use the code cache: %s", String(error));
    return undefined;
  }
}

/** @param {string} path @param {number} sourceCrc */
function readCache(path, sourceCrc) {
  const file = fs.readFileSync(path);
  if (file.length <= HEADER_BYTES || file.readUInt32BE(0) !== sourceCrc) return undefined;
  const code = file.subarray(HEADER_BYTES);
  return file.readUInt32BE(4) === crc32(code) ? code : undefined;
}

/**
 * An interrupted or concurrent write fails the checksum, and the next start replaces the file.
 * @param {string} path @param {number} sourceCrc @param {Buffer} code
 */
function writeCache(path, sourceCrc, code) {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(sourceCrc, 0);
  header.writeUInt32BE(crc32(code), 4);
  fs.writeFileSync(path, Buffer.concat([header, code]), { mode: 0o600 });
}
