// Hosts with real links between them, on this machine: each a network namespace, all on one bridge,
// with the clients on the bridge itself. Nothing of it is left when the process that made it is
// gone.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { readlink } from "node:fs/promises";
import { promisify } from "node:util";
import { reason } from "@odradek/base";
import type { NodeSpec } from "../layout.ts";
import { CLIENTS, type Host, Links } from "./links.ts";

const run = promisify(execFile);

const BRIDGE = "hosts";
/** Set for the process that has a network of its own. */
const MARK = "ODRADEK_CHAOS_NETWORK";
const APART_MS_MAX = 5000;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const UNSHARE_FLAGS = [
  "--net",
  "--mount",
  ...(process.getuid?.() === 0 ? [] : ["--map-root-user"]),
];

interface OwnHost extends Host {
  /** Holds the namespace as long as its input is open: until we end, however that comes. */
  readonly holder: ChildProcess;
}

/** Whether this process may make hosts. */
export function isInOwnNetwork(): boolean {
  return process.env[MARK] !== undefined;
}

/** Throws unless this user can create a network namespace with a veth pair. */
export async function checkNamespaces(): Promise<void> {
  try {
    await run("unshare", [...UNSHARE_FLAGS, "--", "ip", "link", "add", "type", "veth"]);
  } catch (cause) {
    const needs = "Linux, util-linux, iproute2, and CAP_SYS_ADMIN or unprivileged user namespaces";
    throw new Error(`Cannot create a network namespace, which needs ${needs}. ${reason(cause)}`);
  }
}

/** This program once more, where it may make hosts. Resolves with its exit status. */
export async function againInOwnNetwork({ forwardsSignals = false } = {}): Promise<number> {
  return await again(process.argv.slice(1), { isApart: true, forwardsSignals });
}

/**
 * The same Node with these arguments. Resolves with its exit status. `isApart`: with a network of
 * its own, where it may make hosts, and mounts that only it sees.
 */
export async function again(
  args: readonly string[],
  { isApart, forwardsSignals }: { readonly isApart: boolean; readonly forwardsSignals?: boolean },
): Promise<number> {
  const apart = isApart ? ["unshare", ...UNSHARE_FLAGS, "--"] : [];
  const [command = "", ...rest] = [...apart, process.execPath, ...process.execArgv, ...args];
  const env = isApart ? { ...process.env, [MARK]: "1" } : process.env;
  const child = spawn(command, rest, { stdio: "inherit", env });
  // The child is in the same group and hears of Ctrl-C itself; it has cleaning up to do.
  const stay = (): void => undefined;
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  process.on("SIGINT", stay);
  if (forwardsSignals) for (const name of SIGNALS) process.on(name, forward);
  try {
    return await new Promise((resolve, reject) => {
      child.once("error", (cause) =>
        reject(new Error("Cannot make a network: unshare (util-linux) is needed", { cause })));
      child.once("exit", (code) => resolve(code ?? 1));
    });
  } finally {
    process.off("SIGINT", stay);
    for (const name of SIGNALS) process.off(name, forward);
  }
}

/** A new network has one that is down. */
export async function loopbackUp(): Promise<void> {
  if (isInOwnNetwork()) await run("ip", ["link", "set", "lo", "up"]);
}

export class OwnHosts extends Links implements AsyncDisposable {
  readonly #hosts: readonly OwnHost[];

  private constructor(hosts: readonly OwnHost[]) {
    const clients = { prefix: [], address: addressOf(CLIENTS), device: BRIDGE };
    super(new Map<number, Host>([clients, ...hosts].entries()));
    this.#hosts = hosts;
  }

  static async make(count: number): Promise<OwnHosts> {
    await loopbackUp();
    await run("ip", ["link", "add", BRIDGE, "type", "bridge"]);
    await run("ip", ["addr", "add", `${addressOf(CLIENTS)}/24`, "dev", BRIDGE]);
    await run("ip", ["link", "set", BRIDGE, "up"]);
    const hosts: OwnHost[] = [];
    for (let id = 1; id <= count; id++) hosts.push(await makeHost(id));
    return new OwnHosts(hosts);
  }

  /** One node on each host. */
  get nodeSpecs(): NodeSpec[] {
    return this.#hosts.map(({ address, prefix }) => ({ host: address, through: prefix }));
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const { holder } of this.#hosts) holder.stdin?.end();
    return Promise.resolve();
  }
}

export function addressOf(host: number): string {
  return `10.77.0.${host === CLIENTS ? 100 : host}`;
}

async function makeHost(id: number): Promise<OwnHost> {
  const holder = spawn("unshare", ["--net", "--", "cat"], { stdio: ["pipe", "ignore", "inherit"] });
  const pid = holder.pid ?? -1;
  await apart(pid);
  const prefix = ["nsenter", `--net=/proc/${pid}/ns/net`, "--"];
  const [command = "", ...rest] = prefix;
  const there = (...args: string[]): Promise<unknown> => run(command, [...rest, "ip", ...args]);
  const peer = ["peer", "name", "eth0", "netns", `${pid}`];
  await run("ip", ["link", "add", `host${id}`, "type", "veth", ...peer]);
  await run("ip", ["link", "set", `host${id}`, "master", BRIDGE, "up"]);
  await there("addr", "add", `${addressOf(id)}/24`, "dev", "eth0");
  await there("link", "set", "eth0", "up");
  await there("link", "set", "lo", "up");
  return { holder, prefix, address: addressOf(id), device: "eth0" };
}

/** Until that process has a network of its own. */
async function apart(pid: number): Promise<void> {
  const ours = await readlink("/proc/self/ns/net");
  const deadline = Date.now() + APART_MS_MAX;
  while (await readlink(`/proc/${pid}/ns/net`) === ours) {
    if (Date.now() > deadline) throw new Error("Cannot make a network for a host");
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
