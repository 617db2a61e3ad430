// The launcher's warning about thread limits, on a mock of /proc and /sys.

import { mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { threadLimitWarning } from "../../packages/cli/launcher/thread_limit.mjs";

const test = suite("threadLimitWarning");

function warning(files: Record<string, string>, uid = 1000): string {
  using root = mkdtempDisposableSync(join(tmpdir(), "odradek-threads-"));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root.path, name)), { recursive: true });
    writeFileSync(join(root.path, name), text);
  }
  return threadLimitWarning(48, { root: root.path, uid }) ?? "none";
}

test("ulimit -u counts the user's other threads, and does not apply to root", () => {
  const ulimit = (soft: string) => ({ "proc/self/limits": `Max processes   ${soft}   9000\n` });
  const busy = { ...ulimit("100"), "proc/0/status": "Uid:\t1000\t1000\nGid:\t5\nThreads:\t60\n" };
  assert.match(warning(ulimit("50")), /about 64 threads.*limited to 50: run `ulimit -u/);
  assert.match(warning(busy), "limited to 100");
  assert.is(warning(busy, 1001), "none");
  assert.is(warning(ulimit("50"), 0), "none");
  assert.is(warning(ulimit("unlimited")), "none");
  assert.is(warning({}), "none");
});

test("the limit of the cgroup applies to root too", () => {
  const group = (max: string) => ({
    "proc/self/cgroup": "0::/a.service\n",
    "sys/fs/cgroup/a.service/pids.max": `${max}\n`,
    "sys/fs/cgroup/a.service/pids.current": "7\n",
  });
  assert.match(warning(group("50"), 0), /cgroup is limited to 50.*TasksMax/);
  assert.equal([warning(group("100")), warning(group("max"))], ["none", "none"]);
  const below = { ...group("50"), "proc/self/cgroup": "0::/a.service/child\n" };
  assert.match(warning(below), "cgroup is limited to 50");
});

test.run();
