// What the watchdog of a node that runs as a process needs from the operating system.

import { disconnectClients } from "@odradek/log/native/process/disconnect";
import { exitImmediately } from "@odradek/log/native/process/exit";
import type { WatchdogHost } from "../parts.ts";
import type { Places } from "../places.ts";
import { deviceActivityOf } from "./block_devices.ts";
import type { Watchdog } from "./watchdog.ts";

export function systemHost({ brokers }: Places): WatchdogHost {
  const ports = brokers.map(({ address }) => address.port);
  return { deviceActivityOf, disconnectClients: () => disconnectClients(ports), rings: [] };
}

/** Makes `process.exit` return control to the supervisor even if a thread is blocked. */
export function exitDespiteBlockedThreads(watchdog: Pick<Watchdog, "mayBeBlocked">): void {
  process.once("exit", (status) => {
    if (watchdog.mayBeBlocked) exitImmediately(status);
  });
}
