// Nodes in small memory cgroups: the kernel must never have to kill one.
// Runs in test:full, for about 40 s.

import { randomFillSync } from "node:crypto";
import { requiring } from "@odradek/base/testing/requirements";
import { connect } from "@odradek/client";
import { buildBatch } from "@odradek/protocol";
import { errorName } from "@odradek/protocol/errors";
import { Produce } from "@odradek/protocol/messages/produce";
import { Batch } from "@odradek/protocol/records/batch";
import { CODECS, type CodecName, compress } from "@odradek/protocol/records/compression";
import { snappy } from "@odradek/protocol/records/libraries";
import { withPayload } from "@odradek/broker/replica/batches/recompress";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { formatCluster } from "../harness/cluster.ts";
import { MemoryCgroups } from "../harness/faults/cgroups.ts";
import { LOOPBACK } from "../harness/ports.ts";
import { ensureTopics } from "../harness/topics.ts";
import { eventually } from "../harness/wait.ts";
import { openLink } from "../harness/wire/group_members.ts";

const asRoot = requiring(test, process.platform === "linux" && process.getuid?.() === 0, "root");

const MIB = 2 ** 20;
const PRODUCERS = 6;
const RECORD_BYTES = 20_000_000;
const PRODUCE_VERSION = 12;

async function limitedNode(cleanup: AsyncDisposableStack, mib: number, config: string[] = []) {
  const cgroup = cleanup.use(new MemoryCgroups()).create("node", mib * MIB);
  const nodes = [{ through: cgroup.through }];
  const node = await formatCluster({ nodes, config: ["odradek.reactors=1", ...config] });
  return { node: cleanup.use(node), cgroup };
}

/** One record, of which the first `randomBytes` cannot be compressed. */
function batchOf(name: CodecName, { bytes = RECORD_BYTES, randomBytes = 0 } = {}): Uint8Array {
  const value = randomFillSync(new Uint8Array(bytes), 0, randomBytes);
  const plain = new Batch(buildBatch([{ value }], { timestamp: Date.now() }));
  const codec = CODECS.indexOf(name);
  // librdkafka sends the whole batch as one Snappy block.
  const isRaw = name === "snappy";
  const payload = isRaw ? snappy().compressSync(plain.payload) : compress(codec, plain.payload);
  return withPayload(plain, codec, payload).bytes;
}

asRoot("a node of 256 MiB converts records of 20 MB from many producers", async () => {
  await using cleanup = new AsyncDisposableStack();
  const { node, cgroup } = await limitedNode(cleanup, 256, ["message.max.bytes=25000000"]);
  await node.start(1);
  const types = { producer: {}, uncompressed: {}, zstd: { "compression.zstd.level": "12" } };
  const topics = Object.entries(types).map(([name, configs]) => ({
    name,
    partitions: PRODUCERS,
    configs: { "compression.type": name, ...configs },
  }));
  await ensureTopics(cleanup.use(connect(node.addresses)).admin, topics);
  const opening = Array.from({ length: PRODUCERS }, async () =>
    cleanup.adopt(await openLink({ host: LOOPBACK, port: node.portOf(1) }), (one) => one.close()),
  );
  const links = await Promise.all(opening);
  const sendAll = (name: string, records: Uint8Array): Promise<(string | undefined)[]> =>
    Promise.all(
      links.map(async (link, index) => {
        const topicData = [{ name, partitionData: [{ index, records }] }];
        const request = { acks: 1, timeoutMs: 60_000, topicData };
        const { responses } = await link.ask(Produce, request, { versionMax: PRODUCE_VERSION });
        return errorName(responses[0]?.partitionResponses[0]?.errorCode ?? -1);
      }),
    );
  const every = (error: string): string[] => links.map(() => error);
  const small = buildBatch([{ value: Uint8Array.of(1) }], { timestamp: Date.now() });
  for (const { name } of topics) {
    await eventually(async () => assert.equal(await sendAll(name, small), every("NONE")));
  }
  const batches = CODECS.map((name) => batchOf(name));
  batches.push(batchOf("snappy", { randomBytes: RECORD_BYTES }));
  for (const records of batches) {
    for (const { name } of topics) assert.equal(await sendAll(name, records), every("NONE"), name);
  }
  const huge = batchOf("snappy", { bytes: 200_000_000 });
  assert.equal(await sendAll("producer", huge), every("MESSAGE_TOO_LARGE"));
  assert.is(cgroup.oomKills(), 0);
});

asRoot("a node whose limit is too small says so", async () => {
  for (const mib of [32, 64, 96, 128]) {
    await using cleanup = new AsyncDisposableStack();
    const { node, cgroup } = await limitedNode(cleanup, mib);
    const failure = await node.start(1).catch((error: Error) => error.message);
    assert.match(`${failure}`, new RegExp(`may use only ${mib} MiB.*Raise the memory limit`));
    assert.is(cgroup.oomKills(), 0);
  }
});

test.run();
