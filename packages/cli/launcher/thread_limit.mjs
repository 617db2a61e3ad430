// libuv aborts without a message if it cannot create its thread pool, so the launcher warns first.
// It does not reject the start: the count is an estimate, and a capability lifts `ulimit -u`.

import { readdirSync, readFileSync } from "./fs.mjs";

/** The threads of V8, of the first workers and of background jobs. */
const OTHER_THREADS = 16;
/** Under a higher limit, threads in use are not counted, which would slow every start. */
const AMPLE_LIMIT = 2048;

/**
 * A warning if a limit of Linux leaves too few threads, or undefined.
 * @param {number} poolSize
 * @param {{ root?: string, uid?: number | undefined }} machine `root` contains /proc and /sys
 */
export function threadLimitWarning(poolSize, { root = "", uid = process.getuid?.() } = {}) {
  const needed = poolSize + OTHER_THREADS;
  const problem = `this process needs about ${needed} threads and may abort, because`;
  const limit = Number(/^Max processes\s+(\d+)/m.exec(read(`${root}/proc/self/limits`))?.[1]);
  if (uid !== 0 && limit < AMPLE_LIMIT && limit - threadsOfUser(root, uid) < needed) {
    const remedy = "run `ulimit -u 4096`, or raise LimitNPROC in systemd";
    return `${problem} all processes of its user are limited to ${limit}: ${remedy}`;
  }
  const parts = (/^0::(.*)/m.exec(read(`${root}/proc/self/cgroup`))?.[1] ?? "").split("/");
  // The limits of the cgroup's ancestors apply too.
  for (; parts.length > 0; parts.pop()) {
    const pids = (/** @type {string} */ name) =>
      Number.parseInt(read(`${root}/sys/fs/cgroup${parts.join("/")}/pids.${name}`), 10);
    const max = pids("max");
    if (!(max < AMPLE_LIMIT && max - pids("current") < needed)) continue;
    const remedy = "raise --pids-limit in Docker, or TasksMax in systemd";
    return `${problem} its cgroup is limited to ${max}: ${remedy}`;
  }
  return undefined;
}

/** Excludes this process. @param {string} root @param {number | undefined} uid */
function threadsOfUser(root, uid) {
  return readdirSync(`${root}/proc`)
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .map((pid) => /^Uid:\s+(\d+).*^Threads:\s+(\d+)/ms.exec(read(`${root}/proc/${pid}/status`)))
    .reduce((sum, match) => sum + (Number(match?.[1]) === uid ? Number(match?.[2]) : 0), 0);
}

/** Empty if the file cannot be read, as on other systems. @param {string} path */
function read(path) {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return "";
  }
}
