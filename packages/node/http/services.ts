// The HTTP services that a broker can run. Every node loads this file, so it imports none of them:
// `apps.ts` does that on the service's own thread.

import {
  type HttpListener,
  type NodeConfig,
  nodeTls,
  readConsoleListener,
  readRegistryListener,
} from "@odradek/metadata/configs/mod";
import { heapBytes } from "../hosts.ts";
import { heapLimits } from "../memory/heap_limits.ts";
import { memoryBytes } from "../memory/limit.ts";

export interface ServiceDefinition {
  /** Also the name of its thread and its logger. */
  readonly name: string;
  /** Undefined: the service is disabled. Throws Fault "configuration". */
  readonly listener: (node: NodeConfig) => HttpListener | undefined;
  /** The port is bound at startup in both cases. */
  readonly start: "with the node" | "at first connection";
}

export interface ConfiguredService extends Omit<ServiceDefinition, "listener"> {
  readonly listener: HttpListener;
  /** The thread is restarted if its heap exceeds this. */
  readonly heapMb: number;
}

export const REGISTRY = "registry";

const SERVICES: readonly ServiceDefinition[] = [
  { name: REGISTRY, listener: readRegistryListener, start: "with the node" },
  { name: "console", listener: readConsoleListener, start: "at first connection" },
];

/** Throws Fault "configuration". */
export function configuredServices(node: NodeConfig): ConfiguredService[] {
  const heapMb = Math.floor(Math.min(heapBytes(node), heapLimits(memoryBytes()).helper) / 2 ** 20);
  return SERVICES.flatMap((service) => {
    const listener = service.listener(node);
    if (listener === undefined) return [];
    // A thread that starts later could not detect a CRL file that was rolled back in the meantime.
    const tls = nodeTls(node).find((use) => use.listener === listener.security.name);
    const start = tls?.settings(node.config).crl ? "with the node" : service.start;
    return [{ ...service, start, listener, heapMb }];
  });
}
