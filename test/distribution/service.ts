// The packaged service in a test machine. The network namespace is private, so ports are fixed.

import assert from "node:assert/strict";
import { join } from "node:path";
import { runCommand } from "../harness/run_command.ts";
import { eventually } from "../harness/wait.ts";
import type { Machine } from "./machine.ts";

export const CONFIG = "/etc/odradek/server.properties";
export const WAIT_MS = 90_000;

export function mainPid({ sh }: Machine): Promise<string> {
  return sh("systemctl show -P MainPID odradek");
}

/** The log of the current or last process. */
export function serviceLog({ sh }: Machine): Promise<string> {
  return sh("journalctl -ao cat _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID odradek)");
}

export async function untilLogged(machine: Machine, pattern: RegExp): Promise<void> {
  await eventually(async () => assert.match(await serviceLog(machine), pattern), WAIT_MS);
}

export async function restart(machine: Machine): Promise<void> {
  await machine.sh("systemctl daemon-reload; systemctl reset-failed; systemctl restart odradek");
  await untilLogged(machine, / ready in /);
}

export async function get(url: string): Promise<string> {
  const response = await fetch(url);
  assert.equal(response.status, 200, url);
  return await response.text();
}

export async function runningVersion(): Promise<string | undefined> {
  const metrics = await get("http://127.0.0.1:9404/metrics");
  return /^odradek_build_info.*[{,]version="([^"]*)"/m.exec(metrics)?.[1];
}

/** Runs librdkafka against the TLS listener. */
export function kcat({ root }: Machine, args: string, input = ""): Promise<string> {
  const ca = `ssl.ca.location=${join(root, "etc/odradek/certificates/ca.pem")}`;
  const flags = ["-b", "localhost:9094", "-X", "security.protocol=ssl", "-X", ca];
  const signal = AbortSignal.timeout(WAIT_MS);
  return runCommand("kcat", [...flags, ...args.split(" ")], { input, signal });
}
