// What directories tell without their node: those of a real Kafka, whole and damaged, and metadata
// with secrets in them. None is changed.

import { appendFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { systemClock, ZERO_UUID } from "@odradek/base";
import { encodeCheckpoint } from "@odradek/controller";
import { diskFiles } from "@odradek/log/disk/files";
import { unpackGolden } from "@odradek/log/testing/golden";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { buildBatch } from "@odradek/protocol/records/builder";
import type { ReportSection } from "@odradek/protocol/messages/odradek/node_report";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readOffline, readOfflinePartition } from "./offline.ts";

const test = suite("report/offline");
const files = diskFiles({ clock: systemClock });

async function read(folder: string, section: ReportSection): Promise<ReadonlyMap<string, string>> {
  const texts = new Map<string, string>();
  for await (const { name, bytes } of readOffline([folder], section, files)) {
    texts.set(name, Buffer.from(bytes).toString());
  }
  return texts;
}

/** Names and contents of all files. */
function contentOf(folder: string): readonly (readonly [string, string])[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort()
    .map((path) => [path, readFileSync(path, "latin1")]);
}

interface Replica {
  readonly replica: string;
  readonly endOffset?: number;
  readonly unfinishedBytes?: number;
  readonly problems: readonly string[];
}

function replicasIn(text: string | undefined): readonly Replica[] {
  return (text ?? "")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Replica);
}

test("a whole directory of Kafka has no problems, and is left as it is", async () => {
  await inTemporaryDirectory(async (folder) => {
    const root = unpackGolden("clean", folder);
    const before = contentOf(root);
    const replicas = replicasIn((await read(root, "storage")).get("0/replicas.jsonl"));
    assert.ok(replicas.length > 3);
    assert.equal(
      replicas.flatMap(({ problems }) => problems),
      [],
    );
    assert.ok(replicas.every(({ endOffset = -1 }) => endOffset >= 0));
    const metadata = await read(root, "metadata");
    const summary = JSON.parse(metadata.get("summary.json") ?? "") as Record<string, unknown>;
    assert.equal(summary["problems"], []);
    assert.ok(Number(summary["endOffset"]) > 0);
    assert.match(metadata.get("partitions.jsonl") ?? "", /"leader":-?\d/);
    assert.match([...(await read(root, "system")).keys()].join(" "), /^system\.json/);
    assert.equal(contentOf(root), before);
  });
});

test("an index entry may cover several batches, but must match one", async () => {
  await inTemporaryDirectory(async (folder) => {
    const root = unpackGolden("clean", folder);
    const segment = join(root, "indexed-0", "0".repeat(20));
    mkdirSync(join(root, "indexed-0"));
    const batches = [0, 1, 2].map((baseOffset) => buildBatch([{}], { baseOffset, timestamp: 1 }));
    writeFileSync(`${segment}.log`, Buffer.concat(batches));
    writeFileSync(`${segment}.timeindex`, "");
    const problemsWith = async (offset: number) => {
      const position = batches[0]?.length ?? 0;
      writeFileSync(`${segment}.index`, Uint8Array.of(0, 0, 0, offset, 0, 0, 0, position));
      const replicas = replicasIn((await read(root, "storage")).get("0/replicas.jsonl"));
      return replicas.flatMap(({ problems }) => problems).filter((one) => one.includes("index"));
    };
    assert.equal(await problemsWith(2), []);
    assert.equal(await problemsWith(3), ["The index has offset 3 where the log has 1"]);
  });
});

test("a torn directory of Kafka tells where its logs end", async () => {
  await inTemporaryDirectory(async (folder) => {
    const root = unpackGolden("torn", folder);
    const replicas = replicasIn((await read(root, "storage")).get("0/replicas.jsonl"));
    const torn = replicas.filter((one) => one.unfinishedBytes || one.problems.length > 0);
    assert.ok(torn.length > 0, JSON.stringify(replicas));
  });
});

test("logs that are being deleted, or were put aside, are named and not inspected", async () => {
  await inTemporaryDirectory(async (folder) => {
    const names = ["delete", "stray"].map((fate) => `t-0.${"ab".repeat(16)}-${fate}`);
    for (const name of ["t-1", ...names]) mkdirSync(join(folder, name));
    const storage = await read(folder, "storage");
    const [directory] = JSON.parse(storage.get("directories.json") ?? "") as { others: string[] }[];
    assert.equal(directory?.others.toSorted(), names);
    assert.equal(
      replicasIn(storage.get("0/replicas.jsonl")).map(({ replica }) => replica),
      ["t-1"],
    );
  });
});

async function partitionText(folder: string, partition: string): Promise<string | undefined> {
  for await (const { bytes } of readOfflinePartition([folder], partition, files)) {
    return Buffer.from(bytes).toString();
  }
  return undefined;
}

const LAST = "00000000000000000007";

test("a partition tells the batches of its last segment, not their records", async () => {
  await inTemporaryDirectory(async (folder) => {
    const replica = join(folder, "t-0");
    mkdirSync(replica);
    writeFileSync(join(replica, "00000000000000000000.log"), "an older one");
    const batches = [7, 8].map((baseOffset) =>
      buildBatch([{ value: Buffer.from("planted") }], { baseOffset, leaderEpoch: 3 }),
    );
    writeFileSync(join(replica, `${LAST}.log`), Buffer.concat([...batches, Buffer.from("torn")]));
    const text = (await partitionText(folder, "t-0")) ?? "";
    const lines = text.trimEnd().split("\n");
    assert.equal(lines.slice(0, 2), [`Dumping ${replica}/${LAST}.log`, "Log starting offset: 7"]);
    assert.match(lines[2] ?? "", /^baseOffset: 7 .* partitionLeaderEpoch: 3 .* isvalid: true$/);
    assert.match(lines[3] ?? "", /^baseOffset: 8 /);
    assert.is(lines[4], `Found 4 invalid bytes at the end of ${LAST}.log`);
    assert.not.match(text, "planted");
    for (const other of ["t-1", "../t-0", "t"]) {
      assert.is(await partitionText(folder, other), undefined, other);
    }
  });
});

test("of a long segment a partition tells the end, from a place that the index knows", async () => {
  await inTemporaryDirectory(async (folder) => {
    const replica = join(folder, "t-0");
    mkdirSync(replica);
    const batch = buildBatch([{ value: new Uint8Array(8 << 20) }], {});
    const count = 10;
    const index = Buffer.alloc(8 * (count + 5));
    for (let i = 0; i < count; i++) {
      new DataView(batch.buffer, batch.byteOffset).setBigInt64(0, BigInt(7 + i));
      appendFileSync(join(replica, `${LAST}.log`), batch);
      index.writeInt32BE(i, 8 * i);
      index.writeInt32BE(i * batch.length, 8 * i + 4);
    }
    writeFileSync(join(replica, `${LAST}.index`), index);
    const lines = ((await partitionText(folder, "t-0")) ?? "").trimEnd().split("\n");
    assert.is(lines[2], `The first ${3 * batch.length} bytes are omitted`);
    assert.match(lines[3] ?? "", /^baseOffset: 10 /);
    assert.match(lines.at(-1) ?? "", /^baseOffset: 16 .* isvalid: true$/);
    assert.is(lines.length, 3 + 7);
  });
});

test("metadata are told without user names and credentials", async () => {
  const planted = Buffer.from("planted");
  const id = ZERO_UUID;
  const user = { name: "planted", mechanism: 1, iterations: 4096 };
  const keys = { salt: planted, storedKey: planted, serverKey: planted };
  const acl = { id, resourceType: 2, resourceName: "t", patternType: 3, host: "*" };
  const checkpoint = encodeCheckpoint({
    control: [],
    now: 1000,
    records: [
      { type: "UserScramCredentialRecord", ...user, ...keys },
      {
        type: "ConfigRecord",
        resourceType: 4,
        resourceName: "1",
        name: "listener.name.a.ssl.keystore.password",
        value: "planted",
      },
      {
        type: "AccessControlEntryRecord",
        ...acl,
        principal: "User:planted",
        operation: 3,
        permissionType: 3,
      },
      {
        type: "ClientQuotaRecord",
        entity: [{ entityType: "user", entityName: "planted" }],
        key: "producer_byte_rate",
        value: 5,
        remove: false,
      },
    ],
  });
  await inTemporaryDirectory(async (folder) => {
    const directory = join(folder, "__cluster_metadata-0");
    mkdirSync(directory);
    writeFileSync(join(directory, "00000000000000000010-0000000002.checkpoint"), checkpoint);
    writeFileSync(join(directory, "00000000000000000000.log"), checkpoint);
    writeFileSync(join(directory, "00000000000000000020-0000000002.checkpoint"), "damaged");
    const texts = await read(folder, "metadata");
    const text = [...texts.values()].join("");
    assert.not.match(text, "planted");
    assert.not.match(text, planted.toString("base64"));
    assert.match(texts.get("last-records.jsonl") ?? "", "UserScramCredentialRecord");
    const summary = JSON.parse(texts.get("summary.json") ?? "") as Record<string, unknown>;
    assert.equal([summary["endOffset"], summary["epoch"]], [10, 2]);
    assert.equal((summary["records"] as Record<string, number>)["ClientQuotaRecord"], 1);
    assert.match(String(summary["problems"]), /0020-0000000002\.checkpoint" ends with 7 bytes/);
  });
});

test.run();
