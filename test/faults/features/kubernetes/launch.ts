// A run on Kubernetes has a process of its own, which resolves the DNS names of pods. Its parent
// owns the cluster, the namespace and the image, and names them in a variable.

import { Cluster, Namespace } from "../../../kubernetes/cluster.ts";
import { runWithPodNames } from "../../../kubernetes/pod_names.ts";
import type { Flags } from "../../flags.ts";

export interface Launched {
  readonly kubernetes: Cluster;
  readonly namespace: Namespace;
  readonly image: string;
}

const VARIABLE = "ODRADEK_TEST_LAUNCHED";

export const CLUSTER_FLAG = {
  cluster: { default: "", help: "the folder of a local cluster that is left running" },
} as const satisfies Flags;

export function launchRun(args: readonly string[], launched: Launched): Promise<number> {
  const { kubernetes, namespace, image } = launched;
  process.env[VARIABLE] = JSON.stringify([kubernetes.folder, namespace.name, image]);
  return runWithPodNames(kubernetes, args);
}

/** In the run's process: what its parent has passed to `launchRun`. */
export async function launched(): Promise<Launched> {
  const [folder, name, image]: [string, string, string] = JSON.parse(process.env[VARIABLE] ?? "");
  const kubernetes = await Cluster.start({ folder });
  return { kubernetes, namespace: new Namespace(kubernetes, name), image };
}
