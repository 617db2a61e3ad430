// The thread of one crowd. It reports once per `REPORT_MS`, and stops at any message.

import { getPriority, setPriority } from "node:os";
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import type { Consumers, ShareConsumers } from "./consumers.ts";
import { Crowd, type CrowdOptions } from "./crowd.ts";
import type { Producers } from "./producers.ts";

export type Behaviour = Producers | Consumers | ShareConsumers;

const REPORT_MS = 500;
const CLIENT_NICE = 10;

async function run(crowd: Crowd, options: Behaviour & CrowdOptions): Promise<void> {
  if (options.kind === "producers") return (await import("./producers.ts")).produce(crowd, options);
  const { consume, consumeShared, stall } = await import("./consumers.ts");
  if (options.kind === "share consumers") return consumeShared(crowd, options);
  return options.kind === "consumers" ? consume(crowd, options) : stall(crowd, options);
}

// Clients have their own machines in production. Here they would take the cores from the nodes,
// also while they load their modules.
setPriority(Math.min(19, getPriority() + CLIENT_NICE));
const port = parentPort as MessagePort;
const crowd = new Crowd();
port.once("message", () => (crowd.isStopping = true));
setInterval(() => port.postMessage(crowd.report), REPORT_MS);
await run(crowd, workerData);
port.postMessage(crowd.report);
process.exit(0);
