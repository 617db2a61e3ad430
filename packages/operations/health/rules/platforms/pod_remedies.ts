// What to do about a node of Kubernetes that does not answer. Ports need no publishing there, and
// Kubernetes starts what has ended.

import { COMMANDS, quoted } from "../../../commands.ts";
import type { DeadEnd } from "../../../doctor/visit.ts";
import type { Kubernetes } from "../../../diagnosis/facts/kubernetes.ts";

export interface SilentNode {
  readonly host: string;
  /** Absent: it is an address that was given. */
  readonly id?: number | undefined;
  readonly deadEnd: DeadEnd | undefined;
}

/** Undefined: the report is not about Kubernetes, or it does not matter here. */
export function podRemedy(
  { host, id, deadEnd }: SilentNode,
  { pods }: Kubernetes,
): string | undefined {
  if (pods.length === 0 || deadEnd === undefined) return undefined;
  if (deadEnd === "turned away") return SECRETS;
  if (deadEnd === "no broker" || deadEnd === "silent") return undefined;
  // Pods of a StatefulSet and of Strimzi have names of their own in the headless service.
  const [name = ""] = host.split(".");
  const pod = pods.find((one) => one.name === name);
  if (pod?.isReady === true) {
    return `pod ${name} is ready: check whether a NetworkPolicy blocks access to it`;
  }
  if (pod !== undefined) {
    return (
      `pod ${name} is not ready: kubectl logs ${name} shows what it is waiting for, ` +
      "or why it exited"
    );
  }
  if (id === undefined || !name.endsWith(`-${id}`)) {
    return "check that its pod exists and is ready: kubectl get pods";
  }
  return (
    `pod ${name} does not exist: if the broker was decommissioned: ` +
    `${quoted(COMMANDS.unregister(id))}; otherwise scale its StatefulSet or node pool back up`
  );
}

const SECRETS =
  "the report authenticates with a pod's node credentials: check that the certificates and " +
  "passwords in the Secrets have not changed since the nodes started";
