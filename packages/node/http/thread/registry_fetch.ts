// A `fetch` that reaches the schema registry's thread over a message port instead of the network.

import { MessageChannel } from "node:worker_threads";
import type { AppContext, LocalResponse } from "@odradek/http";
import { closableCalls, type PortCalls } from "@odradek/network";
import { localFetch } from "../local_fetch.ts";

export function registryFetcher(main: PortCalls): AppContext["registryFetch"] {
  let registry: PortCalls | undefined;
  const connect = (): PortCalls => {
    const { port1, port2 } = new MessageChannel();
    // The port closes when the registry's thread exits; the next request reaches its successor.
    port1.once("close", () => (registry = undefined));
    void main.ask("connectRegistry", port2, [port2]);
    return closableCalls(port1);
  };
  return (caller) =>
    localFetch(caller, (local) => (registry ??= connect()).ask<LocalResponse>("request", local));
}
