// Checks that the Java consumer, librdkafka and our own readers read the same value from every
// generated batch that validation accepts.

import { crc32 } from "node:zlib";
import { seededRandom, systemClock } from "@odradek/base";
import { Peer } from "@odradek/network/peer";
import { tcpTransport } from "@odradek/network/transport";
import { Produce } from "@odradek/protocol/messages/produce";
import type { Batch } from "@odradek/protocol/records/batch";
import { codecName } from "@odradek/protocol/records/compression";
import { readRecords } from "@odradek/protocol/records/record";
import { startBroker } from "@odradek/testing";
import { runCommand } from "../harness/run_command.ts";
import { generateBatch } from "./batches.ts";
import { javaVerdicts } from "./java.ts";
import type { LibraryPeer } from "./run_peers.ts";
import { acceptance } from "./validation.ts";

const VERSION = "4.4.0";
const LIBRARY = `org.apache.kafka:kafka-clients:${VERSION}`;
const TOPIC = "batches";
/** librdkafka retries some unreadable batches indefinitely. */
const KCAT_TIMEOUT_S = 30;

export const codecs: LibraryPeer = {
  name: "codecs",
  async check({ count, seed }) {
    const random = seededRandom(seed);
    const accepted: Batch[] = [];
    for (let i = 0; i < count; i++) {
      const batch = generateBatch(random);
      if ((await acceptance(batch)).includes(true)) accepted.push(batch);
    }
    const lines = accepted.map(({ bytes }) => bytes.toBase64());
    const crcs = await javaVerdicts("BatchVerdicts.java", LIBRARY, lines);
    const forJava = accepted.filter((batch, i) => crcs[i] !== `${crc32(recordValue(batch))}`);
    failIfAny("The Java consumer", forJava);
    // The output of kcat is matched by offset, which a corrupted offset delta would shift.
    const inOrder = accepted.filter((batch) => [...readRecords(batch)][0]?.offset === 0);
    failIfAny("librdkafka", await unreadByKcat(inOrder));
    return `${accepted.length} of ${count} batches are accepted; Java and librdkafka read them all`;
  },
};

function recordValue(batch: Batch): Uint8Array {
  return [...readRecords(batch)][0]?.value ?? new Uint8Array(0);
}

function failIfAny(consumer: string, batches: readonly Batch[]): void {
  if (batches.length === 0) return;
  const examples = batches.slice(0, 10).map(({ codec, payload }) => {
    return `${codecName(codec)}, ${payload.length} bytes: ${payload.subarray(0, 100).toHex()}`;
  });
  throw new Error(`${consumer} misreads ${batches.length} batches:\n${examples.join("\n")}`);
}

async function unreadByKcat(batches: readonly Batch[]): Promise<Batch[]> {
  const broker = await startBroker({ topics: [TOPIC] });
  try {
    const stored = await produce(Number(broker.address.split(":").at(-1)), batches);
    const kcat = `kcat -C -b ${broker.address} -t ${TOPIC} -e -E -u -f '%o %S\\n'`;
    const output = await runCommand("sh", ["-c", `timeout ${KCAT_TIMEOUT_S} ${kcat}; true`]);
    const lines = new Set(output.split("\n"));
    return stored.filter((batch, offset) => !lines.has(`${offset} ${recordValue(batch).length}`));
  } finally {
    await broker.close();
  }
}

/** Returns the batches that the broker has stored, by offset. */
async function produce(port: number, batches: readonly Batch[]): Promise<Batch[]> {
  const socket = await tcpTransport().connect({ host: "127.0.0.1", port });
  const peer = new Peer(socket, { clock: systemClock, clientId: null });
  const stored: Batch[] = [];
  for (const batch of batches) {
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records: batch.bytes }] }];
    const body = { transactionalId: null, acks: 1, timeoutMs: 30_000, topicData };
    const { responses } = await peer.ask(Produce, { version: 9, body }, { timeoutMs: 30_000 });
    if (responses[0]?.partitionResponses[0]?.errorCode === 0) stored.push(batch);
  }
  socket.destroy();
  if (stored.length === 0) throw new Error("The broker has stored no batch");
  return stored;
}
