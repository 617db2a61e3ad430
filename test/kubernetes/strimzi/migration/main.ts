// Starts Kubernetes and Strimzi's operator, provides both images, and runs each case's scenario.

import { access, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { root } from "../../../harness/folders.ts";
import { Cluster, externalImage } from "../../cluster.ts";
import { readLastStage } from "../../../compose/dockerfile.ts";
import { runWithPodNames } from "../../pod_names.ts";
import { findBuilt, installOperator, removeArchives } from "../operator.ts";
import { removeClusters } from "../resources.ts";
import { CASES } from "./resources.ts";

const SCENARIO = fileURLToPath(new URL("scenario.ts", import.meta.url));

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      "operator": { type: "string" },
      "kafka-image": { type: "string" },
      "java": { type: "string" },
      "cluster": { type: "string" },
      "namespace": { type: "string", default: "migration" },
    },
  });
  const cases = chooseCases(positionals);
  const built = await findBuilt(values.operator, values.java);
  const kafka = await findKafkaImage(values["kafka-image"]);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => removeArchives(values.namespace));
  const cluster = cleanup.use(await Cluster.start({ folder: values.cluster }));
  if (kafka !== undefined) {
    // The operator's default image is quay.io/strimzi/kafka.
    await symlink(kafka, cluster.imageFolder("kafka"));
    cleanup.defer(() => rm(cluster.imageFolder("kafka")));
  }
  const namespace = cleanup.use(await cluster.namespace(values.namespace));
  const image = await odradekImage(cluster, `${namespace.name}-odradek`);
  await installOperator(cluster, namespace, built);
  let failures = 0;
  for (const name of cases) {
    const args = [SCENARIO, cluster.folder, namespace.name, image, name];
    if ((await runWithPodNames(cluster, args)) !== 0) failures++;
    await removeClusters(namespace);
  }
  return failures === 0 ? 0 : 1;
}

function chooseCases(names: readonly string[]): readonly string[] {
  const all = [...CASES.keys()];
  const unknown = names.find((name) => !CASES.has(name));
  if (unknown === undefined) return names.length === 0 ? all : names;
  throw new Error(`Unknown case ${unknown}: expected ${all.join(", ")}`);
}

/** Undefined for the cluster in KUBECONFIG, which pulls Strimzi's image. */
async function findKafkaImage(folder: string | undefined): Promise<string | undefined> {
  if (externalImage() !== undefined) return undefined;
  if (folder === undefined) {
    throw new Error("--kafka-image must name a directory with the files of Strimzi's Kafka image");
  }
  for (const file of ["entrypoint", "opt/kafka/kafka_run.sh"]) {
    await access(join(folder, file)).catch((error: unknown) => {
      throw new Error(`${folder} is not Strimzi's Kafka image: ${reason(error)}`);
    });
  }
  return resolve(folder);
}

/**
 * The local cluster starts containers as root, whatever their image's user. Here the entry point
 * switches to that user, because it must take over the files of Strimzi's user.
 */
async function odradekImage(cluster: Cluster, name: string): Promise<string> {
  const repository = await cluster.nodeImage(name);
  if (externalImage() !== undefined) return `${repository}:${VERSION}`;
  const { user } = readLastStage(await readFile(join(root, "Dockerfile"), "utf8"));
  const [uid, gid] = user.split(":");
  const entrypoint = join(cluster.imageFolder(name), "entrypoint");
  await rename(entrypoint, `${entrypoint}.image`);
  const script = `#!/bin/sh
[ "$(id -u)" = 0 ] || exec /entrypoint.image "$@"
exec setpriv --reuid=${uid} --regid=${gid} --keep-groups /entrypoint.image "$@"
`;
  await writeFile(entrypoint, script, { mode: 0o755 });
  return repository;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(reason(error));
  process.exitCode = 1;
}
