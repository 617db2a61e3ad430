// Tests whether a Node.js executable runs here. If not, it reports the cause and the remedy.

import { createRequire } from "node:module";
import { existsSync } from "./fs.mjs";

const TIMEOUT_MS = 60_000;

/** The packages of Debian and of Fedora that contain a library. */
const PACKAGES = new Map([
  ["libatomic.so.1", ["libatomic1", "libatomic"]],
  ["libstdc++.so.6", ["libstdc++6", "libstdc++"]],
  ["libgcc_s.so.1", ["libgcc-s1", "libgcc"]],
]);

/**
 * @param {string} path
 * @returns {{ version: string } | { cause: string, remedy?: string }}
 */
export function probeRuntime(path) {
  if (!existsSync(path)) return { cause: "the file does not exist" };
  /** @type {typeof import("node:child_process")} */
  const { spawnSync } = createRequire(import.meta.url)("node:child_process");
  const { error, status, signal, stdout, stderr } = spawnSync(path, ["--version"], {
    stdio: ["ignore", "pipe", "pipe"],
    encoding: "utf8",
    timeout: TIMEOUT_MS,
  });
  if (error !== undefined) return spawnFailure(error, path);
  const version = /^v(\d+\.\d+\.\d+)/.exec(stdout)?.[1];
  if (status === 0) return version ? { version } : { cause: "it is not Node.js" };
  const printed = stderr.trim().split("\n")[0]?.replace(`${path}: `, "");
  const cause = printed || `it exited with ${signal ?? `status ${status}`}`;
  const [debian, fedora] = PACKAGES.get(/(\S+): cannot open shared/.exec(cause)?.[1] ?? "") ?? [];
  if (debian === undefined) return { cause };
  return { cause, remedy: `Run "apt-get install ${debian}" or "dnf install ${fedora}" as root` };
}

/** @param {NodeJS.ErrnoException} error @param {string} path */
function spawnFailure({ code, message }, path) {
  if (code === "ENOENT") {
    const remedy = "Install a Node.js 26 built for this OS (for Alpine: the image node:26-alpine)";
    return { cause: "its dynamic loader is missing (ENOENT), as on an OS without glibc", remedy };
  }
  if (code !== "EACCES") return { cause: message };
  const remedy = `Run "chmod +x '${path}'", and check that it is a file on a mount without noexec`;
  return { cause: "permission denied (EACCES)", remedy };
}
