// A minimal Debian without Node.js, booted with its own systemd in namespaces. It shares only the
// network namespace of this process.

import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { CACHE, removeFolder, temporaryFolder } from "../harness/folders.ts";
import { runCommand } from "../harness/run_command.ts";
import { eventually } from "../harness/wait.ts";

export interface Machine extends AsyncDisposable {
  /** Its root directory, as the host sees it. */
  readonly root: string;
  /** Runs a script as root, and returns its trimmed output. Rejects if a command fails. */
  sh(script: string, input?: string): Promise<string>;
  write(path: string, lines: readonly string[]): void;
}

const ENVIRONMENT = [
  "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
  "HOME=/root",
  "DEBIAN_FRONTEND=noninteractive",
  "AWS_EC2_METADATA_DISABLED=true",
];
/** Units that act on the kernel, the disks or the console, which belong to the host. */
const MASKED = [
  ...["timers.target", "getty.target", "e2scrub_reap.service"],
  ...["binfmt", "sysctl", "modules-load", "logind", "remount-fs"].map(
    (name) => `systemd-${name}.service`,
  ),
];
const COMMAND_MS_MAX = 300_000;

/** Returns the cached root file system. The package's dependencies are only in apt's cache. */
export async function bootstrap(suite: string): Promise<string> {
  const base = join(CACHE, `debian-systemd-${suite}`);
  if (fs.existsSync(base)) return base;
  console.log(`creating a minimal Debian ${suite} in ${base}`);
  const partial = `${base}.partial`;
  await removeFolder(partial);
  fs.mkdirSync(CACHE, { recursive: true });
  const flags = ["--variant=minbase", "--force-check-gpg", "--include=systemd,dbus"];
  await runCommand("unshare", ["--mount", "debootstrap", ...flags, suite, partial]);
  const download = "apt-get update && apt-get install -dy adduser libatomic1 libgssapi-krb5-2";
  await runCommand("chroot", [partial, "sh", "-c", download], { env: { TMPDIR: "/tmp" } });
  fs.renameSync(partial, base);
  return base;
}

export async function boot(base: string): Promise<Machine> {
  await using stack = new AsyncDisposableStack();
  const root = join(stack.adopt(await temporaryFolder("debian"), removeFolder), "root");
  await runCommand("cp", ["-a", base, root]);
  for (const unit of MASKED) fs.symlinkSync("/dev/null", join(root, "etc/systemd/system", unit));
  const cgroup = await createCgroup(stack);
  const script =
    'echo $$ >"$0/cgroup.procs" && ' +
    'exec unshare --mount --pid --uts --ipc --cgroup --kill-child sh "$@"';
  const args = ["-c", script, cgroup, join(import.meta.dirname, "boot.sh"), root];
  const child = spawn("setpriv", ["--pdeathsig=KILL", "sh", ...args], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const exited = once(child, "exit");
  stack.defer(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  // systemd creates this cgroup, so no command can run before the root directory has changed.
  const pid = await eventually(() => {
    fs.accessSync(join(cgroup, "init.scope"));
    return fs.readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8").trim();
  }, 60_000);
  const sh: Machine["sh"] = async (text, input = "") => {
    const command = ["-t", pid, "-m", "-p", "-u", "-i", "-r", "-w", "env", "-i", ...ENVIRONMENT];
    const options = { input, signal: AbortSignal.timeout(COMMAND_MS_MAX) };
    return (await runCommand("nsenter", [...command, "sh", "-ec", text], options)).trim();
  };
  const write: Machine["write"] = (path, lines) => {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), `${lines.join("\n")}\n`);
  };
  write("/etc/hosts", ["127.0.0.1 localhost"]);
  await eventually(() => sh("systemctl is-active multi-user.target"), 60_000);
  const resources = stack.move();
  return { root, sh, write, [Symbol.asyncDispose]: () => resources.disposeAsync() };
}

/** A child of this process's cgroup, so that its limits still apply. */
async function createCgroup(stack: AsyncDisposableStack): Promise<string> {
  const mount = /^\S+ (\S+) cgroup2 /m.exec(fs.readFileSync("/proc/mounts", "utf8"))?.[1];
  const own = /^0::(.*)/m.exec(fs.readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  if (mount === undefined || own === undefined) throw new Error("systemd needs cgroup v2");
  const cgroup = join(mount, own, `odradek-test-${process.pid}`);
  await fs.promises.mkdir(cgroup);
  stack.defer(async () => {
    await eventually(() => runCommand("find", [cgroup, "-type", "d", "-delete"]), 30_000);
  });
  return cgroup;
}
