// Starts Kubernetes and Strimzi's operator, provides both images, and launches a run.

import { access, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { reason } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { readLastStage } from "../../../../compose/dockerfile.ts";
import { unusable } from "../../../../harness/command_line.ts";
import { root } from "../../../../harness/folders.ts";
import { Cluster, externalImage } from "../../../../kubernetes/cluster.ts";
import {
  findBuilt,
  installOperator,
  removeArchives,
} from "../../../../kubernetes/strimzi/operator.ts";
import { removeClusters } from "../../../../kubernetes/strimzi/resources.ts";
import type { Flags, OptionsOf } from "../../../flags.ts";
import { CLUSTER_FLAG, launchRun } from "../launch.ts";

export const STRIMZI_FLAGS = {
  ...CLUSTER_FLAG,
  namespace: { default: "migration", help: "it is created, and deleted afterwards" },
  operator: { default: "", help: "the operator's directory: see test/README.md" },
  "kafka-image": { default: "", help: "the directory of Strimzi's Kafka image" },
  java: { default: "", help: "the directory of the operator's Java" },
} as const satisfies Flags;

export async function launchWithOperator(
  args: readonly string[],
  options: OptionsOf<typeof STRIMZI_FLAGS>,
): Promise<number> {
  const built = await findBuilt(options.operator || undefined, options.java || undefined);
  const kafka = await findKafkaImage(options["kafka-image"]);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => removeArchives(options.namespace));
  const kubernetes = cleanup.use(await Cluster.start({ folder: options.cluster || undefined }));
  if (kafka !== undefined) {
    // The operator's default image is quay.io/strimzi/kafka.
    await symlink(kafka, kubernetes.imageFolder("kafka"));
    cleanup.defer(() => rm(kubernetes.imageFolder("kafka")));
  }
  const namespace = cleanup.use(await kubernetes.namespace(options.namespace));
  const image = await odradekImage(kubernetes, `${namespace.name}-odradek`);
  await installOperator(kubernetes, namespace, built);
  cleanup.defer(() => removeClusters(namespace));
  return await launchRun(args, { kubernetes, namespace, image });
}

/** Undefined for the cluster in KUBECONFIG, which pulls Strimzi's image. */
async function findKafkaImage(folder: string): Promise<string | undefined> {
  if (externalImage() !== undefined) return undefined;
  if (folder === "") {
    throw unusable("--kafka-image must name a directory with the files of Strimzi's Kafka image");
  }
  for (const file of ["entrypoint", "opt/kafka/kafka_run.sh"]) {
    await access(join(folder, file)).catch((error: unknown) => {
      throw unusable(`${folder} is not Strimzi's Kafka image: ${reason(error)}`);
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
