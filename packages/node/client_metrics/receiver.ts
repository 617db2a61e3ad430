// Receives client metrics from the reactors. The store and its decoder load at the first push.

import { setImmediate } from "node:timers/promises";
import type { ReceiveMetrics } from "@odradek/broker/features/telemetry/receiver";
import { atMost } from "@odradek/base/async/at_most";
import type { ClientMetricsOptions, ClientMetricsStore } from "./store.ts";

export function metricsReceiver(
  owner: { clientMetrics: ClientMetricsStore | undefined },
  options: Omit<ClientMetricsOptions, "cpuMs">,
): ReceiveMetrics {
  const inTurn = atMost(1);
  return (push) =>
    inTurn(async () => {
      owner.clientMetrics ??= new (await import("./store.ts")).ClientMetricsStore({
        ...options,
        cpuMs,
      });
      // One push per turn of the event loop, which also sends the broker's heartbeats.
      await setImmediate();
      return owner.clientMetrics.receive(push);
    });
}

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
