// Turns each transfer into a debit and a credit, which commit together with the input offset.

import { connect, json, Rejected, topic } from "@odradek/client";

const transfers = topic("transfers", { value: json<{ from: string; to: string; sum: number }>() });
const ledger = topic("ledger", { value: json<number>() });
const kafka = connect(process.env["BOOTSTRAP_SERVERS"] ?? "localhost:9092", {
  onWarning: ({ code, message }) => console.log(`${code}: ${message}`),
});
await kafka.admin.createTopics([{ name: transfers.name }, { name: ledger.name }]);
await kafka.producer().send(transfers, { value: { from: "checking", to: "savings", sum: 30 } });

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());

async function bookTransfers(): Promise<void> {
  await kafka.processor("bookkeeping").run(
    transfers,
    ({ value }, { send, failures }) => {
      if (value === null) throw new Rejected("the transfer is empty");
      send(ledger, { key: value.from, value: -value.sum });
      // The first attempt fails halfway, to show that its debit is discarded.
      if (failures === 0) throw new Error("simulated failure");
      send(ledger, { key: value.to, value: value.sum });
    },
    { deadLetters: "transfers.dead", signal: stop.signal },
  );
}

async function printLedger(): Promise<void> {
  let total = 0;
  // By default, a reader also receives the records of aborted transactions.
  const batches = kafka.read(ledger, { signal: stop.signal });
  for await (const batch of batches) {
    for (const { key, value } of batch) {
      total += value ?? 0;
      console.log(`${key} ${value}, total ${total}`);
    }
  }
}

try {
  await Promise.all([bookTransfers(), printLedger()]);
} finally {
  await kafka.close();
}
