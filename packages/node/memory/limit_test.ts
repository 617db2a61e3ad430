// The limits of cgroups, on a mock of /proc and /sys.

import { mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir, totalmem } from "node:os";
import { dirname, join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { memoryBytes } from "./limit.ts";

const test = suite("memoryBytes");

function memoryWith(groups: string, files: Record<string, string | number>): number {
  using root = mkdtempDisposableSync(join(tmpdir(), "odradek-memory-"));
  const write = (path: string, text: string | number) => {
    mkdirSync(dirname(join(root.path, path)), { recursive: true });
    writeFileSync(join(root.path, path), `${text}\n`);
  };
  write("proc/self/cgroup", groups);
  for (const [name, text] of Object.entries(files)) write(`sys/fs/cgroup/${name}`, text);
  return memoryBytes(root.path);
}

const SERVICE = "0::/a.slice/b.service";
const UNLIMITED = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);

test("the tightest limit of the cgroup and its ancestors applies, and no sibling's", () => {
  const limited = (slice: string | number, service: string | number) =>
    memoryWith(SERVICE, {
      "a.slice/memory.max": slice,
      "a.slice/b.service/memory.max": service,
      "a.slice/c.service/memory.max": 1,
    });
  assert.is(limited(1000, "max"), 1000);
  assert.is(limited(1000, 2000), 1000);
  assert.is(limited(2000, 1000), 1000);
  assert.is(limited("max", "max"), UNLIMITED);
  assert.is(limited(2 ** 60, "max"), UNLIMITED);
  assert.is(memoryWith(SERVICE, { "a.slice/memory.high": 500, "a.slice/memory.max": 900 }), 500);
});

test("a container's limit is at the root, with or without a cgroup namespace", () => {
  for (const groups of ["0::/", "0::/docker/abc"]) {
    assert.is(memoryWith(groups, { "memory.max": 1000 }), 1000);
  }
});

test("cgroup v1 has its own hierarchy for memory", () => {
  const files = {
    "memory/a/memory.limit_in_bytes": 1000,
    "memory/a/b/memory.limit_in_bytes": "9223372036854771712",
  };
  assert.is(memoryWith("5:cpu,cpuacct:/c\n4:memory:/a/b\n0::/", files), 1000);
});

test("cgroup v1 reports the limit of ancestors that a container cannot see", () => {
  const files = { "memory/memory.stat": "cache 5\nhierarchical_memory_limit 3000\nrss 7" };
  assert.is(memoryWith("4:memory:/docker/abc", files), 3000);
});

test("without cgroups, the machine's memory applies", () => {
  assert.is(memoryWith("", {}), UNLIMITED);
});

test.run();
