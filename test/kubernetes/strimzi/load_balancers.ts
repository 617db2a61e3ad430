// What a cloud does for services of the type LoadBalancer: gives them addresses. Nothing is behind
// these, which are for documentation.

import { setTimeout } from "node:timers/promises";
import type { Namespace } from "../cluster.ts";

const PAUSE_MS = 3000;

interface Services {
  readonly items: readonly {
    readonly metadata: { readonly name: string };
    readonly spec: { readonly type: string };
    readonly status: { readonly loadBalancer?: { readonly ingress?: readonly unknown[] } };
  }[];
}

export interface Balancing {
  stop(): Promise<void>;
}

/** Goes on until it is stopped. */
export function balanceLoad(namespace: Namespace): Balancing {
  const ending = new AbortController();
  const done = follow(namespace, ending.signal);
  return {
    stop: async () => {
      ending.abort();
      await done;
    },
  };
}

async function follow(namespace: Namespace, signal: AbortSignal): Promise<void> {
  for (let count = 1; !signal.aborted;) {
    const text = await namespace.kubectl(["get", "services", "--output=json"]);
    const waiting = (JSON.parse(text) as Services).items.filter(
      ({ spec, status }) =>
        spec.type === "LoadBalancer" && status.loadBalancer?.ingress === undefined,
    );
    for (const { metadata } of waiting) {
      const status = { loadBalancer: { ingress: [{ ip: `203.0.113.${count++}` }] } };
      const patch = ["--type=merge", `--patch=${JSON.stringify({ status })}`];
      const service = `service/${metadata.name}`;
      await namespace.kubectl(["patch", service, "--subresource=status", ...patch]);
    }
    await setTimeout(PAUSE_MS, undefined, { signal }).catch(() => undefined);
  }
}
