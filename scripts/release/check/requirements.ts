// Finds what a job needs and this machine lacks, so that it is not recorded as a failure.

import { spawnSync } from "node:child_process";
import { checkNamespaces } from "../../../test/harness/faults/hosts.ts";
import { type Job, variablesOf } from "../../tasks/jobs.ts";
import type { Requirement } from "../../tasks/task.ts";

type Probe = () => boolean | Promise<boolean>;

const { env } = process;
const has = (program: string): boolean =>
  spawnSync("sh", ["-c", 'command -v "$1"', "sh", program]).status === 0;
const hasJdk = (): boolean => has("javac") && has("mvn");

/** A task checks the other requirements itself, since only some of its jobs have them. */
const PROBES: Partial<Record<Requirement, Probe>> = {
  Kafka: hasJdk,
  JDK: hasJdk,
  kcat: () => has("kcat"),
  Python: () => has("python3"),
  Go: () => has("go"),
  "MIT Kerberos": () => has("krb5kdc"),
  Chromium: () => has(env["CHROMIUM"] ?? "chromium") || has("chromium-headless-shell"),
  nginx: () => has("nginx"),
  MinIO: () => has(env["MINIO"] ?? "minio"),
  promtool: () => has("promtool"),
  "kafkajs sources": () => Boolean(env["KAFKAJS_SRC"]),
  Linux: () => process.platform === "linux",
  root: () => process.getuid?.() === 0,
  namespaces: () =>
    checkNamespaces().then(
      () => true,
      () => false,
    ),
  // These jobs replace images, and delete volumes and namespaces, so they never use a default.
  Docker: () => Boolean(env["ODRADEK_TEST_DOCKER_HOST"]) && has("docker"),
  Kubernetes: () =>
    Boolean(env["ODRADEK_TEST_IMAGE"] || env["ODRADEK_TEST_KUBERNETES"]) && has("helm"),
};

const results = new Map<Requirement, boolean>();

export async function unmetNeeds(job: Job): Promise<string[]> {
  for (const need of job.needs) {
    if (!results.has(need)) results.set(need, (await PROBES[need]?.()) ?? true);
  }
  return [
    ...job.needs.filter((need) => !results.get(need)),
    ...variablesOf(job).filter((name) => !env[name]),
  ];
}
