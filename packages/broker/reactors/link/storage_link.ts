// Connects a reactor to the storage thread. It is loaded only if tiered storage is enabled.

import type { MessagePort } from "node:worker_threads";
import type { Clock } from "@odradek/base";
import { closableCalls } from "@odradek/network";
import { StorageClient } from "@odradek/tiered/client";
import type { TieredStorage } from "@odradek/tiered/contract";

export interface StorageLink {
  readonly client: TieredStorage;
  /** Called with a new port each time the storage thread starts. */
  connect(port: MessagePort): void;
}

export function storageLink(clock: Clock): StorageLink {
  const client = new StorageClient(clock);
  let current: MessagePort | undefined;
  return {
    client,
    connect: (port) => {
      current?.close();
      current = port;
      port.once("close", () => port === current && client.connect(undefined));
      const calls = closableCalls(port);
      client.connect({
        call: (...args) => calls.ask("call", args),
        notify: (notice) => port.postMessage({ notice }),
      });
    },
  };
}
