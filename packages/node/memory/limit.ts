// The memory that this process may use. Node.js reads only the limit of the process's own cgroup,
// but the kernel also enforces those of its ancestors, such as MemoryMax on a systemd slice.

import { readFileSync } from "node:fs";
import { totalmem } from "node:os";

const V2 = { line: /^0::(.*)/m, mount: "/sys/fs/cgroup" };
const V1 = { line: /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)/m, mount: "/sys/fs/cgroup/memory" };

/** A node with less saves memory at the cost of speed. */
export const SMALL_NODE_BYTES = 768 * 2 ** 20;

/** The smallest of the machine's memory and all limits. `root` contains /proc and /sys. */
export function memoryBytes(root = ""): number {
  const groups = read(`${root}/proc/self/cgroup`);
  const readAll = ({ line, mount }: typeof V1, name: string): string[] =>
    withAncestors(line.exec(groups)?.[1]).map((group) => read(`${root}${mount}${group}/${name}`));
  const limits = [
    ...readAll(V2, "memory.max"),
    ...readAll(V2, "memory.high"),
    ...readAll(V1, "memory.limit_in_bytes"),
    ...readAll(V1, "memory.stat").map((text) => /^hierarchical_memory_limit (.*)/m.exec(text)?.[1]),
  ].map(Number);
  // Node.js also finds cgroups at other mount points, but takes a reservation for a limit.
  const constrained = process.constrainedMemory();
  const reservations = readAll(V1, "memory.soft_limit_in_bytes").map(Number);
  if (!reservations.includes(constrained)) limits.push(constrained);
  // Without a limit, the value is 0, "max" or absent.
  return Math.min(totalmem(), ...limits.filter((one) => one > 0));
}

/** Below this, loading the modules that compute the memory plan could get the process killed. */
const PLANNABLE_MIB_MIN = 96;

/** Undefined if the limit is large enough for the memory plan to judge it. */
export function describeTinyLimit(bytes: number): string | undefined {
  const mib = Math.round(bytes / 2 ** 20);
  if (mib >= PLANNABLE_MIB_MIN) return undefined;
  const remedy = "Raise the memory limit of its container or cgroup to 256 MiB or more";
  return `The node may use only ${mib} MiB of memory, which is too little to start. ${remedy}`;
}

/** "/a/b" gives "", "/a" and "/a/b". */
function withAncestors(group: string | undefined): string[] {
  const parts = group?.split("/") ?? [];
  return parts.map((_, i) => parts.slice(0, i + 1).join("/"));
}

/** Empty if the file cannot be read, as on other systems than Linux. */
function read(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
