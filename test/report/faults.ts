// Faults that are planted in three nodes, one after the other, and what reports have to say.

import { Admin, connect, GroupConsumer, Producer } from "@odradek/client";
import { singleRecords } from "@odradek/client/testing/single_records";
import { Produce } from "@odradek/protocol/messages/produce";
import { buildBatch } from "@odradek/protocol/records/builder";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import type { TestCluster } from "../harness/cluster.ts";
import { TOPIC } from "./nodes.ts";

export interface Planting {
  readonly nodes: TestCluster;
  /** Settings of single nodes at their next start. */
  readonly own: Map<number, readonly string[]>;
}

export interface Fault {
  readonly name: string;
  /** Arguments of the report besides its place. Default: the brokers' addresses. */
  readonly args?: (nodes: TestCluster) => readonly string[];
  readonly plant: (planting: Planting) => Promise<void>;
  readonly heal?: (planting: Planting) => Promise<void>;
  /** None: there are no findings at all. */
  readonly expected: readonly RegExp[];
}

const HOUR_MS = 3_600_000;
const DEADLINE_MS = 60_000;
/** The last version in which leaders do not add partitions to transactions. */
const PRODUCE_VERSION = 11;

export const live = (nodes: TestCluster): string[] => ["--bootstrap-server", nodes.addresses];
const offline = (nodes: TestCluster, ...ids: readonly number[]): string[] => [
  "--offline",
  ...ids.map((id) => nodes.folderOf(id)),
];

/** Ends what a fault needs for as long as it lasts. */
let release: () => Promise<void> = async () => undefined;

export const FAULTS: readonly Fault[] = [
  { name: "nothing", plant: async () => undefined, expected: [] },
  {
    name: "a node that hangs",
    plant: async ({ nodes }) => nodes.signal(2, "SIGSTOP"),
    heal: async ({ nodes }) => nodes.signal(2, "SIGCONT"),
    expected: [/^node 2 at /],
  },
  {
    name: "a group whose member stands still",
    async plant({ nodes }) {
      const cluster = connect(nodes.addresses, { callTimeoutMs: DEADLINE_MS });
      const producer = new Producer(cluster);
      await producer.send({ topic: TOPIC, partition: 0, value: "first" });
      const consumer = new GroupConsumer(cluster, { groupId: "readers", autoCommitMs: false });
      const records = singleRecords(consumer, TOPIC);
      await records.next();
      await consumer.commit([{ topic: TOPIC, partition: 0, offset: 1 }]);
      await producer.send({ topic: TOPIC, partition: 0, value: "second" });
      release = async () => {
        await consumer.close({ commit: false });
        cluster.close();
      };
    },
    heal: () => release(),
    expected: [/^group readers: it has members but has not committed .* a lag of 1 records? in/],
  },
  {
    name: "a transaction that never ends",
    plant: ({ nodes }) => hangTransaction(nodes),
    expected: [/^partition orders-0: hanging transaction/],
  },
  {
    name: "a setting that one node has otherwise",
    plant: (planting) => restartWith(planting, "message.max.bytes=5000"),
    expected: [/^message\.max\.bytes: it differs between brokers: \d+ on 1, 2; 5000 on 3/],
  },
  {
    name: "a wrong advertised name",
    plant: (planting) =>
      restartWith(planting, "advertised.listeners=PLAINTEXT://nowhere.invalid:9092"),
    async heal({ nodes, own }) {
      own.delete(3);
      await nodes.stop(3);
      await nodes.start(3);
    },
    expected: [/^node 3 at nowhere\.invalid:9092: cannot resolve host nowhere\.invalid/],
  },
  {
    name: "a node that was killed",
    plant: ({ nodes }) => nodes.kill(2),
    args: (nodes) => [...live(nodes), ...offline(nodes, 2)],
    expected: [/^node 2 at .*: fenced|^node 2 at .*: connection refused/, /^node 2: it exited /],
  },
  {
    name: "no majority of controllers",
    async plant({ nodes }) {
      await nodes.kill(3);
      // The last leader gives up when it has heard no majority for a while.
      const deadline = performance.now() + DEADLINE_MS;
      while (performance.now() < deadline) {
        const terminal = new MemoryTerminal();
        await run(["doctor", ...live(nodes)], terminal);
        if (terminal.output.includes("cannot reach an active controller")) return;
      }
    },
    expected: [/^controllers: the brokers cannot reach an active controller/],
  },
  {
    name: "a cluster that is dead",
    async plant({ nodes }) {
      await nodes.stop(1);
      await nodes.killAll();
    },
    args: (nodes) => offline(nodes, 1, 2, 3),
    expected: [/^node 1: it exited /, /^node 3: it exited /],
  },
];

async function restartWith({ nodes, own }: Planting, setting: string): Promise<void> {
  own.set(3, [setting]);
  await nodes.stop(3);
  await nodes.start(3);
}

/** A batch of an hour ago that comes when its transaction has ended, and opens another one. */
export async function hangTransaction(nodes: TestCluster): Promise<void> {
  const cluster = connect(nodes.addresses, { callTimeoutMs: DEADLINE_MS });
  try {
    const admin = new Admin(cluster);
    const producer = new Producer(cluster, { transactionalId: "id" });
    await producer.transaction((transaction) =>
      transaction.send({ topic: TOPIC, partition: 0, value: "x" }),
    );
    await admin.terminateTransaction("id");
    const [transaction] = await admin.listTransactions();
    const record = { key: null, value: new Uint8Array(1), timestamp: Date.now() - HOUR_MS };
    const records = buildBatch([record], {
      producerId: transaction?.producerId ?? -1,
      producerEpoch: 9,
      baseSequence: 0,
      isTransactional: true,
    });
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records }] }];
    const draft = { transactionalId: "id", acks: -1, timeoutMs: DEADLINE_MS, topicData };
    const link = await cluster.link({ leaderOf: { topic: TOPIC, partition: 0 } });
    const answer = await link.ask(Produce, draft, { versionMax: PRODUCE_VERSION });
    const code = answer.responses[0]?.partitionResponses[0]?.errorCode;
    if (code !== 0) throw new Error(`The batch was refused: ${code}`);
  } finally {
    cluster.close();
  }
}

/** Expected findings that are not there; for a healthy cluster, findings that should not be. */
export function missed({ expected }: Fault, findings: readonly string[]): string[] {
  if (expected.length === 0) return [...findings];
  return expected.filter((one) => !findings.some((text) => one.test(text))).map(String);
}
