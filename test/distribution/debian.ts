// Tests the Debian package under a real systemd. After the downloads, the task runs itself again in
// a network namespace that has only loopback.

import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { checkLifecycle } from "./lifecycle.ts";
import { boot, bootstrap } from "./machine.ts";
import { buildRelease, PLATFORM, releaseFile } from "./release_files.ts";

const { values } = parseArgs({
  options: {
    from: { type: "string" },
    suite: { type: "string", default: "bookworm" },
    isolated: { type: "boolean" },
  },
});
if (process.getuid?.() !== 0) throw new Error("Run this task as root: it creates namespaces");
if (!/^[a-z]+$/.test(values.suite)) throw new Error("--suite takes a name, such as trixie");
const base = await bootstrap(values.suite);

if (values.isolated && values.from !== undefined) {
  await using machine = await boot(base);
  const deb = releaseFile(values.from, `_${process.arch.replace("x64", "amd64")}.deb`);
  copyFileSync(deb, join(machine.root, "odradek.deb"));
  copyFileSync(
    releaseFile(values.from, `${PLATFORM}.tar.gz`),
    join(machine.root, "odradek.tar.gz"),
  );
  await checkLifecycle(machine);
  if (process.exitCode) console.error(await machine.sh("journalctl -ao cat -u odradek"));
  else console.log("all checks passed");
} else {
  using work = mkdtempDisposableSync(join(tmpdir(), "odradek-release-"));
  const from = values.from ?? (await buildRelease(work.path));
  const args = [
    ...["--net", "sh", "-c", 'ip link set lo up && exec "$0" "$@"'],
    ...[process.execPath, ...process.execArgv, import.meta.filename],
    ...["--isolated", "--from", from, "--suite", values.suite],
  ];
  process.exitCode = spawnSync("unshare", args, { stdio: "inherit" }).status ?? 1;
}
