// The memory that this process may use. Node.js reads only the limit of the process's own cgroup,
// but the kernel also enforces those of its ancestors, such as MemoryMax on a systemd slice.

import { readFileSync } from "node:fs";
import { totalmem } from "node:os";

/** For cgroup v2 and v1: the line of /proc/self/cgroup, the mount point, and the limits. */
const HIERARCHIES = [
  [/^0::(.*)/m, "/sys/fs/cgroup", ["memory.max", "memory.high"]],
  [/^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)/m, "/sys/fs/cgroup/memory", ["memory.limit_in_bytes"]],
] as const;

/** The smallest of the machine's memory and all limits. `root` contains /proc and /sys. */
export function memoryBytes(root = ""): number {
  const groups = read(`${root}/proc/self/cgroup`);
  const limits = HIERARCHIES.flatMap(([line, mount, names]) =>
    withAncestors(line.exec(groups)?.[1]).flatMap((group) =>
      names.map((name) => Number(read(`${root}${mount}${group}/${name}`))),
    ),
  );
  // Without a limit, the value is 0, "max" or absent.
  return Math.min(totalmem(), ...[process.constrainedMemory(), ...limits].filter((one) => one > 0));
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
