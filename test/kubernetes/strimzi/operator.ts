// Strimzi's operator in a Kubernetes for checks: its own manifests, and its image as a folder of
// links. It is built elsewhere: the project has nothing of it.

import { access, chmod, mkdir, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { runCommand } from "../../harness/run_command.ts";
import { type Cluster, externalImage, type Namespace } from "../cluster.ts";

const JAVA_VERSION_MIN = 21;
const READY_S_MAX = 600;
/** It waits that long for pods that do not start before it looks at a changed resource. */
const PATIENCE_MS = 300_000;
/** Below the folder of the built operator. */
const MANIFESTS = join("install", "cluster-operator");
/** The only folder whose files outlive the container that wrote them. */
const SHARED = "/dev/shm";

export interface Built {
  /** With `bin` and `lib` of `/opt/strimzi` in its image, and `install` of the same release. */
  readonly operator: string;
  /** The folder with `bin/java`; empty for an external cluster. */
  readonly java: string;
}

/** Throws with what to do if something is not there. */
export async function findBuilt(operator?: string, java?: string): Promise<Built> {
  if (operator === undefined) {
    throw new Error(
      "Strimzi's operator is missing. --operator names a folder with bin/ and lib/, which are in " +
        "/opt/strimzi of its image, and install/ of the same release",
    );
  }
  // The cluster in KUBECONFIG pulls the operator's own image, so only the manifests are needed.
  const isLocal = externalImage() === undefined;
  for (const part of isLocal ? ["bin", "lib", MANIFESTS] : [MANIFESTS]) {
    await access(join(operator, part)).catch((error: unknown) => {
      throw new Error(`${operator} is no built operator: ${reason(error)}`);
    });
  }
  if (!isLocal) return { operator, java: "" };
  const home = java ?? (await javaHomeOnPath());
  const said = await runCommand(join(home, "bin", "java"), ["--version"]).catch(() => "");
  const version = Number(/^\w+ (\d+)/.exec(said)?.[1] ?? 0);
  if (version < JAVA_VERSION_MIN) {
    const found = version === 0 ? `no Java in ${home}` : `Java ${version} in ${home}`;
    throw new Error(
      `The operator needs Java ${JAVA_VERSION_MIN}, and there is ${found}: name one by --java`,
    );
  }
  return { operator, java: home };
}

async function javaHomeOnPath(): Promise<string> {
  const find = runCommand("sh", ["-c", 'readlink -f "$(command -v java)"']);
  return join((await find.catch(() => "/usr/bin/java")).trim(), "..", "..");
}

/** Resolves when the operator is ready for resources in this namespace. */
export async function installOperator(
  cluster: Cluster,
  namespace: Namespace,
  built: Built,
): Promise<void> {
  const image = imageOf(namespace.name);
  const isLocal = externalImage() === undefined;
  if (isLocal) await makeOperatorImage(cluster.imageFolder(image), built, image);
  const folder = join(built.operator, MANIFESTS);
  const files = (await readdir(folder)).filter((name) => name.endsWith(".yaml")).sort();
  const manifests = await Promise.all(files.map((name) => readFile(join(folder, name), "utf8")));
  const text = manifests
    .join("\n---\n")
    .replaceAll("namespace: myproject", `namespace: ${namespace.name}`)
    .replaceAll(/quay\.io\/strimzi\/operator:\S+/g, (own) => (isLocal ? image : own))
    .replace(`value: "${PATIENCE_MS}"`, `value: "${PATIENCE_MS / 2}"`);
  // Another check may have made what belongs to no namespace.
  await namespace.kubectl(["apply", "--server-side", "--force-conflicts", "-f", "-"], text);
  await namespace.kubectl([
    "wait",
    "--for=condition=Available",
    "deployment/strimzi-cluster-operator",
    `--timeout=${READY_S_MAX}s`,
  ]);
}

/**
 * Ends the reconciliations that are in progress. The operator writes a status by name, so that of a
 * deleted cluster can reach a new one.
 */
export async function restartOperator(namespace: Namespace): Promise<void> {
  const selector = "--selector=name=strimzi-cluster-operator";
  await namespace.kubectl(["delete", "pod", selector, `--timeout=${READY_S_MAX}s`]);
}

function imageOf(namespace: string): string {
  return `${namespace}-operator`;
}

/** Removes the archives of an operator whose containers have exited. */
export async function removeArchives(namespace: string): Promise<void> {
  const names = (await readdir(SHARED)).filter((name) => name.startsWith(`${imageOf(namespace)}.`));
  await Promise.all(names.map((name) => rm(join(SHARED, name))));
}

/**
 * Java and the libraries are links, since each container copies the folder. Java keeps the classes
 * that it has loaded in an archive: the next start is twice as fast, and within what probes allow.
 */
async function makeOperatorImage(
  folder: string,
  { operator, java }: Built,
  image: string,
): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  const home = join(folder, "opt", "strimzi");
  const programs = join(folder, "usr", "bin");
  await Promise.all([home, programs].map((path) => mkdir(path, { recursive: true })));
  await symlink(join(operator, "bin"), join(home, "bin"));
  await symlink(join(operator, "lib"), join(home, "lib"));
  await symlink(join(java, "bin", "java"), join(programs, "java"));
  const archive = `${SHARED}/${image}.\${1##*/}.jsa`;
  const options = `-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:+AutoCreateSharedArchive`;
  await writeProgram(
    join(folder, "entrypoint"),
    `export STRIMZI_HOME=/opt/strimzi JAVA_OPTS="${options} -XX:SharedArchiveFile=${archive}"
cd /opt/strimzi
exec "$@"`,
  );
  // Passes on signals and ends processes; the cluster's pods need neither.
  await writeProgram(
    join(programs, "tini"),
    'while [ "$1" != -- ]; do shift; done\nshift\nexec "$@"',
  );
}

async function writeProgram(path: string, text: string): Promise<void> {
  await writeFile(path, `#!/bin/sh\n${text}\n`);
  await chmod(path, 0o755);
}
