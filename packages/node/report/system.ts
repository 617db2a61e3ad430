// The system section: processors, memory, volumes and limits, as this machine tells them. Linux has
// most of it in files, which are copied as they are.

import { readdir, readFile } from "node:fs/promises";
import {
  arch,
  availableParallelism,
  cpus,
  freemem,
  hostname,
  loadavg,
  release,
  totalmem,
  type,
  uptime,
} from "node:os";
import { type Files, reason } from "@odradek/base";
import { memoryBytes } from "../memory/limit.ts";
import { descriptorsMax } from "../resources.ts";
import { jsonFile, type ReportPart, textFile } from "./report_file.ts";

/** By their names in the report. */
const FILES: ReadonlyMap<string, string> = new Map([
  ["meminfo", "/proc/meminfo"],
  ["pressure-cpu", "/proc/pressure/cpu"],
  ["pressure-memory", "/proc/pressure/memory"],
  ["pressure-io", "/proc/pressure/io"],
  ["diskstats", "/proc/diskstats"],
  ["sockstat", "/proc/net/sockstat"],
  ["swappiness", "/proc/sys/vm/swappiness"],
  ["cgroup-cpu.stat", "/sys/fs/cgroup/cpu.stat"],
  ["cgroup-cpu.max", "/sys/fs/cgroup/cpu.max"],
  ["cgroup-memory.current", "/sys/fs/cgroup/memory.current"],
  ["cgroup-memory.max", "/sys/fs/cgroup/memory.max"],
  ["cgroup-memory.events", "/sys/fs/cgroup/memory.events"],
  ["os-release", "/etc/os-release"],
]);
/** Files about this process, which say nothing about a dead node. */
const OWN_FILES: ReadonlyMap<string, string> = new Map([
  ["limits", "/proc/self/limits"],
  ["status", "/proc/self/status"],
  ["io", "/proc/self/io"],
]);

export interface SystemFacts {
  readonly files: Pick<Files, "space" | "deviceOf">;
  readonly directories: readonly string[];
  /** Whether this process is the node. */
  readonly isNode: boolean;
  /** What the names that the node advertises mean here. */
  readonly names?: () => Promise<readonly object[]>;
}

export async function* systemFiles(facts: SystemFacts): AsyncGenerator<ReportPart> {
  const { directories, isNode, names } = facts;
  yield jsonFile("system.json", {
    // For the difference between the clocks of nodes, so only a node may report it.
    ...(isNode && { timeMs: Date.now() }),
    host: hostname(),
    system: `${type()} ${release()} ${arch()}`,
    upSeconds: Math.round(uptime()),
    cpus: { model: cpus()[0]?.model, count: cpus().length, usable: availableParallelism() },
    load: loadavg(),
    memory: {
      totalBytes: totalmem(),
      freeBytes: freemem(),
      limitBytes: memoryBytes(),
      availableBytes: process.availableMemory(),
    },
    disks: await Promise.all(directories.map((path) => diskOf(facts, path))),
    ...(isNode && { limits: await limits() }),
    names: await names?.(),
  });
  for (const [name, path] of [...FILES, ...(isNode ? OWN_FILES : [])]) {
    // Other systems and older kernels have no such file.
    const text = await readFile(path, "utf8").catch(() => undefined);
    if (text !== undefined) yield textFile(name, text);
  }
}

async function diskOf({ files }: SystemFacts, path: string): Promise<object> {
  const space = await files.space(path).catch((error: unknown) => ({ error: reason(error) }));
  return { path, ...space, device: await files.deviceOf(path).catch(() => undefined) };
}

/** How much the process uses of what the system allows it; undefined where that is not told. */
async function limits(): Promise<object> {
  const lines = async (path: string): Promise<string[] | undefined> =>
    await readFile(path, "utf8").then(
      (text) => text.trim().split("\n"),
      () => undefined,
    );
  const maps = await lines("/proc/self/maps");
  const mapsMax = await lines("/proc/sys/vm/max_map_count");
  const open = await readdir("/proc/self/fd").catch(() => undefined);
  return {
    openFiles: { soft: descriptorsMax(), used: open?.length },
    mapCount: { max: mapsMax && Number(mapsMax[0]), used: maps?.length },
  };
}
