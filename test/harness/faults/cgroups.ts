// Memory cgroups below that of this process, with cgroup v1 or v2. They need root.

import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { eventually } from "../wait.ts";

interface Version {
  /** Finds this process's cgroup in /proc/self/cgroup. */
  readonly line: RegExp;
  readonly mount: string;
  readonly limit: string;
  /** The file and the value that disable swap. */
  readonly swap: (limitBytes: number) => readonly [file: string, bytes: number];
  readonly events: string;
  /** A key of memory.stat. */
  readonly anonymous: string;
}

const V1: Version = {
  line: /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)/m,
  mount: "/sys/fs/cgroup/memory",
  limit: "memory.limit_in_bytes",
  swap: (limitBytes) => ["memory.memsw.limit_in_bytes", limitBytes],
  events: "memory.oom_control",
  anonymous: "rss",
};
const V2: Version = {
  line: /^0::(.*)/m,
  mount: "/sys/fs/cgroup",
  limit: "memory.max",
  swap: () => ["memory.swap.max", 0],
  events: "memory.events",
  anonymous: "anon",
};
const REMOVE_MS_MAX = 10_000;

export interface MemoryCgroup {
  /** A command prefix that enters the cgroup, and keeps the process id. */
  readonly through: readonly string[];
  /** Without the page cache, which the kernel can reclaim. */
  anonymousBytes(): number;
  oomKills(): number;
}

/** Dispose of it after the processes in its cgroups have been killed. */
export class MemoryCgroups implements AsyncDisposable {
  readonly #version: Version;
  readonly #parent: string;
  readonly #cleanup = new AsyncDisposableStack();

  constructor() {
    const groups = readFileSync("/proc/self/cgroup", "utf8");
    this.#version = V1.line.test(groups) ? V1 : V2;
    this.#parent = join(this.#version.mount, this.#version.line.exec(groups)?.[1] ?? "");
  }

  /** The cgroup has no swap. */
  create(name: string, limitBytes: number): MemoryCgroup {
    const { limit, swap, events, anonymous } = this.#version;
    try {
      if (this.#version === V2) this.#enableController();
      const folder = this.#child(name);
      writeFileSync(join(folder, limit), `${limitBytes}`);
      const [swapFile, swapBytes] = swap(limitBytes);
      if (existsSync(join(folder, swapFile))) writeFileSync(join(folder, swapFile), `${swapBytes}`);
      return {
        through: ["sh", "-c", 'echo $$ > "$0" && exec "$@"', join(folder, "cgroup.procs")],
        anonymousBytes: () => valueIn(join(folder, "memory.stat"), anonymous),
        oomKills: () => valueIn(join(folder, events), "oom_kill"),
      };
    } catch (cause) {
      const remedy = "run as root, in a writable cgroup that has the memory controller";
      const problem = `Cannot create a memory cgroup in ${this.#parent}: ${reason(cause)}`;
      throw new Error(`${problem}; ${remedy}`, { cause });
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }

  #child(name: string): string {
    const folder = join(this.#parent, `odradek-${process.pid}-${name}`);
    mkdirSync(folder);
    // A cgroup is busy until the last thread of a killed process is gone.
    this.#cleanup.defer(() => eventually(() => rmdirSync(folder), REMOVE_MS_MAX));
    return folder;
  }

  /**
   * In v2, a cgroup can have either processes or children with limits. Its processes therefore
   * move to a child without a limit, until the disposal.
   */
  #enableController(): void {
    const control = join(this.#parent, "cgroup.subtree_control");
    if (/\bmemory\b/.test(readFileSync(control, "utf8"))) return;
    const leaf = this.#child("parent");
    this.#cleanup.defer(() => moveProcesses(leaf, this.#parent));
    moveProcesses(this.#parent, leaf);
    writeFileSync(control, "+memory");
    this.#cleanup.defer(() => writeFileSync(control, "-memory"));
  }
}

function moveProcesses(from: string, to: string): void {
  for (const pid of readFileSync(join(from, "cgroup.procs"), "utf8").match(/\d+/g) ?? []) {
    try {
      writeFileSync(join(to, "cgroup.procs"), pid);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }
}

function valueIn(file: string, key: string): number {
  const value = new RegExp(`^${key} (\\d+)`, "m").exec(readFileSync(file, "utf8"))?.[1];
  if (value === undefined) throw new Error(`${file} has no ${key}`);
  return Number(value);
}
