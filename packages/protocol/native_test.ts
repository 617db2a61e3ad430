// Which machines may load the optional addons, and that the rule covers all of them.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { addonObstacle } from "./native.ts";

const test = suite("optional addons");

const ARM = { platform: "linux", arch: "arm64", env: {} };
const auxv = (hwcap: bigint) => Buffer.from(BigUint64Array.of(6n, 16n, 16n, hwcap, 0n, 0n).buffer);
const cpuinfo = (...cores: string[]) =>
  Buffer.from(cores.map((features) => `Features\t: ${features}\n`).join(""));

test("addonObstacle requires evidence of ARMv8.1 on Linux", () => {
  const table: [files: Record<string, Buffer>, expected: string][] = [
    [{ "/proc/self/auxv": auxv(0x887n), "/proc/cpuinfo": cpuinfo("atomics") }, "lacks"],
    [{ "/proc/self/auxv": auxv(0x1011_9fffn) }, "none"],
    [{ "/proc/cpuinfo": cpuinfo("fp atomics fphp", "fp atomics") }, "none"],
    [{ "/proc/cpuinfo": cpuinfo("fp atomics", "fp crc32") }, "lacks"],
    [{ "/proc/self/auxv": auxv(0x100n).subarray(0, 20) }, "cannot be read"],
    [{}, "cannot be read"],
  ];
  for (const [files, expected] of table) {
    assert.match(addonObstacle(ARM, (path) => files[path]) ?? "none", expected);
  }
});

test("addonObstacle reads no file on other machines, and honours ODRADEK_NO_ADDONS", () => {
  const read = (path: string): never => {
    throw new Error(`Unexpected read of ${path}`);
  };
  for (const other of [{ arch: "x64" }, { platform: "darwin" }]) {
    assert.is(addonObstacle({ ...ARM, ...other }, read), undefined);
    const env = { ODRADEK_NO_ADDONS: "1" };
    assert.is(addonObstacle({ ...ARM, ...other, env }, read), "ODRADEK_NO_ADDONS is set");
  }
});

test("the lock file has no addon that the rule does not cover", () => {
  const lock = readFileSync(new URL("../../package-lock.json", import.meta.url), "utf8");
  const addons = Object.entries<{ dev?: boolean }>(JSON.parse(lock).packages)
    .flatMap(([path, { dev }]) => (dev ? [] : (/([^/]+)-linux-arm64/.exec(path)?.[1] ?? [])))
    .filter((name) => name !== "node");
  // koffi is not optional. piscina loads nice only for `niceIncrement`, which no pool sets.
  const covered = ["crc32", "koffi", "lz4-napi", "msgpackr-extract", "nice", "snappy"];
  assert.equal([...new Set(addons)].sort(), covered);
});

test.run();
