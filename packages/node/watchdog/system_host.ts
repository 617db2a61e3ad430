// What the watchdog of a node that runs as a process needs from the operating system.

import { ringProgress } from "@odradek/broker/reactors/ring/ring";
import { disconnectClients } from "@odradek/native/process/disconnect";
import { exitImmediately } from "@odradek/native/process/exit";
import type { WatchdogHost } from "../parts.ts";
import type { Places } from "../places.ts";
import type { ReactorRings } from "../reactor_ways.ts";
import { deviceActivityOf } from "./block_devices.ts";
import type { ProgressSource, Watchdog } from "./watchdog.ts";

export function systemHost({ brokers }: Places, rings: ReactorRings): WatchdogHost {
  const ports = brokers.map(({ address }) => address.port);
  return {
    deviceActivityOf,
    disconnectClients: () => disconnectClients(ports),
    rings: rings.flatMap(ringsFrom),
  };
}

function ringsFrom(buffers: ReactorRings[number], from: number): ProgressSource[] {
  return buffers.flatMap((buffer, to): ProgressSource[] => {
    const subject = `the ring from reactor-${from} to reactor-${to}`;
    return buffer === null ? [] : [{ kind: "ring", subject, position: ringProgress(buffer) }];
  });
}

/** Makes `process.exit` return control to the supervisor even if a thread is blocked. */
export function exitDespiteBlockedThreads(...sources: Pick<Watchdog, "mayBeBlocked">[]): void {
  process.once("exit", (status) => {
    if (sources.some(({ mayBeBlocked }) => mayBeBlocked)) exitImmediately(status);
  });
}
