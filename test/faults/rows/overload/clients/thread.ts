// The thread of one crowd. It reports once per `REPORT_MS`, and stops at any message.

import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { consume, type Consumers, consumeShared, type ShareConsumers, stall } from "./consumers.ts";
import { Crowd, type CrowdOptions } from "./crowd.ts";
import { produce, type Producers } from "./producers.ts";

export type Behaviour = Producers | Consumers | ShareConsumers;

const REPORT_MS = 500;

function run(crowd: Crowd, options: Behaviour & CrowdOptions): Promise<void> {
  if (options.kind === "producers") return produce(crowd, options);
  if (options.kind === "share consumers") return consumeShared(crowd, options);
  return options.kind === "consumers" ? consume(crowd, options) : stall(crowd, options);
}

const port = parentPort as MessagePort;
const crowd = new Crowd();
port.once("message", () => (crowd.isStopping = true));
setInterval(() => port.postMessage(crowd.report), REPORT_MS);
await run(crowd, workerData);
port.postMessage(crowd.report);
process.exit(0);
