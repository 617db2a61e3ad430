// Finds what the steps need and this machine lacks, before the check has spent hours.

import { spawnSync } from "node:child_process";
import { checkNamespaces } from "../../../test/harness/faults/hosts.ts";
import type { Requirement } from "../../tasks/task.ts";

type Probe = () => boolean | Promise<boolean>;

const { env } = process;
const has = (program: string): boolean =>
  spawnSync("sh", ["-c", 'command -v "$1"', "sh", program]).status === 0;
const hasJdk = (): boolean => has("javac") && has("mvn");

/** A task checks any other requirement itself. */
const PROBES: Partial<Record<Requirement, Probe>> = {
  Kafka: hasJdk,
  JDK: hasJdk,
  kcat: () => has("kcat"),
  Python: () => has("python3"),
  Go: () => has("go"),
  "MIT Kerberos": () => has("krb5kdc"),
  MinIO: () => has(env["MINIO"] ?? "minio"),
  Redis: () => has("redis-server"),
  strace: () => has("strace"),
  debootstrap: () => has("debootstrap"),
  Linux: () => process.platform === "linux",
  root: () => process.getuid?.() === 0,
  namespaces: () =>
    checkNamespaces().then(
      () => true,
      () => false,
    ),
};

export async function unmetNeeds(needs: readonly Requirement[]): Promise<Requirement[]> {
  const unmet: Requirement[] = [];
  for (const need of new Set(needs)) if ((await PROBES[need]?.()) === false) unmet.push(need);
  return unmet;
}
