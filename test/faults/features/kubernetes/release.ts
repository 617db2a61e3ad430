// Changes a release of the chart with helm and kubectl, as an operator does. Each change resolves
// when all pods are up to date and ready.

import { join } from "node:path";
import { root } from "../../../harness/folders.ts";
import type { Namespace } from "../../../kubernetes/cluster.ts";

const CHART = join(root, "charts", "odradek");
const NAME = "rolls";
const SET = `${NAME}-node`;
const CLIENTS_PORT = 9092;
/** A restarted node may have much to replicate. */
const TIMEOUT = "--timeout=15m";

export type Values = Readonly<Record<string, string | number>>;

export class Release {
  readonly #namespace: Namespace;
  /** All values so far, because each upgrade has to repeat them. */
  #values: Values = {};

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
  }

  /** Installs the chart, or changes some of its values. */
  async change(values: Values): Promise<void> {
    this.#values = { ...this.#values, ...values };
    const flags = Object.entries(this.#values).flatMap(([key, value]) => [
      "--set",
      `${key}=${value}`,
    ]);
    await this.#namespace.helm("upgrade", "--install", NAME, CHART, ...flags);
    await this.#settled();
  }

  async restart(): Promise<void> {
    await this.#namespace.kubectl(["rollout", "restart", `statefulset/${SET}`]);
    await this.#settled();
  }

  /** Imitates the drain of its Kubernetes node. */
  async deletePod(i: number): Promise<void> {
    const pod = podOf(i);
    await this.#namespace.kubectl(["delete", "pod", pod]);
    // The StatefulSet can still report all pods as ready.
    for (const what of ["create", "condition=Ready"]) {
      await this.#namespace.kubectl(["wait", `pod/${pod}`, `--for=${what}`, TIMEOUT]);
    }
  }

  async loseVolume(i: number): Promise<void> {
    // The claim is deleted when the pod has released it.
    const claim = `data-${podOf(i)}`;
    await this.#namespace.kubectl(["delete", "persistentvolumeclaim", claim, "--wait=false"]);
    await this.deletePod(i);
  }

  /** The addresses of the first nodes, for clients that resolve pod names. */
  addresses(count: number): string {
    const domain = `${NAME}-headless.${this.#namespace.name}.svc`;
    return Array.from({ length: count }, (_, i) => `${podOf(i)}.${domain}:${CLIENTS_PORT}`).join();
  }

  async #settled(): Promise<void> {
    await this.#namespace.kubectl(["rollout", "status", `statefulset/${SET}`, TIMEOUT]);
  }
}

function podOf(i: number): string {
  return `${SET}-${i}`;
}
