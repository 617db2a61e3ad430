// The application that `processors.ts` kills. Arguments: the bootstrap servers, and an optional
// instance id. Each number yields two outputs, except that some always fail.

import { connect } from "@odradek/client";
import { DEAD_LETTERS, GROUP, INPUT, isPoison, OUTPUTS } from "./processor_topics.ts";

const [addresses = "", instanceId] = process.argv.slice(2);
const kafka = connect(addresses, { onWarning: () => undefined });
const processor = kafka.processor(GROUP, {
  instanceId,
  sessionTimeoutMs: 6000,
  heartbeatMs: 1000,
  transactionTimeoutMs: 5000,
  // A transaction is then almost always open when the process is killed.
  commitIntervalMs: 0,
});
process.once("SIGTERM", () => void processor.close());
await processor.run(
  INPUT,
  ({ key, value }, { send, failures }) => {
    for (const output of OUTPUTS) send(output, { key, value });
    const failsOnce = (value ?? 0) % 50 === 1 && failures === 0;
    if (failsOnce || isPoison(value ?? 0)) throw new Error("The handler failed on purpose");
  },
  { retry: { maxAttempts: 2, initialMs: 1 }, deadLetters: DEAD_LETTERS },
);
await kafka.close();
