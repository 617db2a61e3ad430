// The client's integration tests against a node of ours. The client-runtimes task runs the same
// on other runtimes, from the packages as they are published, and against Apache Kafka.
// Runs in its own process, because it drives uvu itself.
// Runs in test:full, for about 40 s.

import { ODRADEK } from "../../harness/software.ts";
import { startTestedBroker } from "./start_broker.ts";
import { environmentOf } from "./tested_brokers.ts";

// The suites share the node: they run when all are loaded, and it stops after the last.
Object.assign(globalThis, { UVU_DEFER: true, UVU_INDEX: 0, UVU_QUEUE: [[null]] });
const { exec } = await import("uvu");
const broker = await startTestedBroker(ODRADEK);
Object.assign(process.env, environmentOf(broker));
await import("./suites.ts");
await exec();
await broker[Symbol.asyncDispose]();
