// One at a time may install into a folder. The lock is a file that names who does, and it does not
// count once that process has gone.

import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";

const LOOK_MS = 200;
/** Of another machine or container nothing else is known. No install takes that long. */
const FOREIGN_MS_MAX = 10 * 60_000;
/** A lock is made before the name is written into it. */
const NAMELESS_MS_MAX = 5000;

/**
 * Resolves when this process has the lock; with false if what it is for was done meanwhile.
 * @param {string} path
 * @param {() => boolean} isDone
 * @param {string} activity What the holder does, for the message of a process that waits.
 */
export async function lock(path, isDone, activity = "installing here") {
  for (let isTold = false; !tryLock(path);) {
    const { text, name, isAlive } = holderOf(path);
    if (!isAlive) {
      takeAway(path, text);
      continue;
    }
    if (!isTold) console.error(`Waiting for ${name}, which is ${activity} …`);
    isTold = true;
    await delay(LOOK_MS);
    if (isDone()) return false;
  }
  return true;
}

/**
 * Makes the lock count for as long as another process runs, which may outlive this one.
 * @param {string} path
 * @param {number} pid
 */
export function handOver(path, pid) {
  writeFileSync(path, textOf(pid));
}

/** @param {string} path */
export function unlock(path) {
  rmSync(path, { recursive: true, force: true });
}

/** @param {string} path */
function tryLock(path) {
  try {
    writeFileSync(path, textOf(process.pid), { flag: "wx" });
    return true;
  } catch (error) {
    if (codeOf(error) !== "EEXIST") throw error;
    return false;
  }
}

/**
 * Two may see at once that the holder has gone: the later one must not take away the other's lock.
 * @param {string} path
 * @param {string} text what it had in it
 */
function takeAway(path, text) {
  const aside = `${path}.${process.pid}`;
  try {
    renameSync(path, aside);
    if (read(aside) === text) unlock(aside);
    else renameSync(aside, path);
  } catch (error) {
    if (codeOf(error) !== "ENOENT") throw error;
  }
}

/** @param {string} path */
function holderOf(path) {
  const text = read(path);
  const [pid = "", host] = text.split(" ");
  const name = `process ${pid}${host === hostname() ? "" : ` of ${host}`}`;
  if (host === hostname()) return { text, name, isAlive: isRunning(Number(pid)) };
  if (host !== undefined) return { text, name, isAlive: ageMs(path) < FOREIGN_MS_MAX };
  return { text, name: "another process", isAlive: ageMs(path) < NAMELESS_MS_MAX };
}

/** @param {number} pid */
function textOf(pid) {
  return `${pid} ${hostname()}`;
}

/** A folder was the lock of the first release. @param {string} path */
function read(path) {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (codeOf(error) === "ENOENT" || codeOf(error) === "EISDIR") return "";
    throw error;
  }
}

/** @param {string} path */
function ageMs(path) {
  return Date.now() - (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0);
}

/** @param {number} pid */
function isRunning(pid) {
  // In a container the next process may well have the number of the last one.
  if (pid === process.pid) return false;
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) === "EPERM";
  }
}

/** @param {unknown} error */
function codeOf(error) {
  return /** @type {NodeJS.ErrnoException} */ (error).code;
}
