// Directories that Kafka 4.4 has formatted, as a broker sees them: it receives only the log.

import { applyBatch, type ClusterImage, EMPTY_STATE, metadataBatches } from "@odradek/metadata";
import { imageOf } from "@odradek/metadata/testing/image_of";
import { buildBatch } from "@odradek/protocol/records/builder";
import {
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { encodeCheckpoint, FIRST_SNAPSHOT_FILE } from "../checkpoint_file.ts";
import { ReplicaWorld } from "../testing/replica_world.ts";
import { writeSnapshot } from "./write.ts";

const test = suite("readBootstrap");

const level = (name: string, featureLevel: number): MetadataRecordDraft => ({
  type: "FeatureLevelRecord",
  name,
  featureLevel,
});
const KEYS = { salt: Uint8Array.of(1), storedKey: Uint8Array.of(2), serverKey: Uint8Array.of(3) };
const user = (name: string): MetadataRecordDraft => ({
  type: "UserScramCredentialRecord",
  name,
  mechanism: 1,
  iterations: 4096,
  ...KEYS,
});
const FORMATTED = [level("metadata.version", 29), level("group.version", 1), user("a"), user("b")];
/** The log of an earlier release, in which an operator has undone two bootstrap records. */
const UNBOOTSTRAPPED: MetadataRecordDraft[] = [
  { type: "NoOpRecord" },
  level("group.version", 0),
  { type: "RemoveUserScramCredentialRecord", name: "b", mechanism: 1 },
];

const segment = (world: ReplicaWorld, baseOffset = 0): string =>
  `${world.directory}/${String(baseOffset).padStart(20, "0")}.log`;

async function formatted(logged: readonly MetadataRecordDraft[]): Promise<ReplicaWorld> {
  const world = new ReplicaWorld([]);
  await world.format();
  const snapshot = encodeCheckpoint({ control: [], records: FORMATTED, now: 0 });
  await world.settle(world.files.writeWhole(`${world.directory}/${FIRST_SNAPSHOT_FILE}`, snapshot));
  if (logged.length === 0) return world;
  const records = logged.map((draft) => ({ value: encodeMetadataRecord(draft, 0) }));
  const batch = buildBatch(records, { baseOffset: 0, leaderEpoch: 1, timestamp: 0 });
  await world.settle(world.files.writeWhole(segment(world), batch));
  return world;
}

function summary({ features, scramUsers }: ClusterImage): string {
  return [...features, ...[...scramUsers.values()].map(({ name }) => name).sort()].join(" ");
}

/** Starts the controller twice, and compares its state with that of the log alone. */
async function expectState(world: ReplicaWorld, expected: string, baseOffset = 0): Promise<void> {
  for (let start = 0; start < 2; start++) {
    const { replica, following } = await world.settle(world.start());
    assert.equal([replica.controller.image, following.image].map(summary), [expected, expected]);
    await world.settle(replica.stop());
  }
  const bytes = await world.settle(world.files.readWhole(segment(world, baseOffset)));
  const batches = [...metadataBatches(bytes as Uint8Array)];
  assert.is(summary(batches.reduce(applyBatch, EMPTY_STATE).image), expected);
  const records = batches.flatMap((batch) => batch.records);
  assert.is(records.filter((one) => "name" in one && one.name === "metadata.version").length, 1);
}

test("the first active controller commits the records of the snapshot at offset 0", async () => {
  await expectState(await formatted([]), "metadata.version,29 group.version,1 a b");
});

test("a controller that has joined an existing cluster ignores them", async () => {
  await expectState(await formatted([level("metadata.version", 25)]), "metadata.version,25");
});

test("a log without them is repaired, and what was removed since stays removed", async () => {
  await expectState(await formatted(UNBOOTSTRAPPED), "metadata.version,29 a");
});

test("it is also repaired after a later snapshot, and after its start has expired", async () => {
  for (const isExpired of [false, true]) {
    const world = await formatted(isExpired ? [] : UNBOOTSTRAPPED);
    const image = { ...imageOf([...FORMATTED, ...UNBOOTSTRAPPED]), endOffset: 3, epoch: 1 };
    const { files, clock, directory } = world;
    const context = { files, clock, directory, signal: new AbortController().signal };
    await world.settle(writeSnapshot({ image, control: [], lastContainedTimestamp: 0 }, context));
    await expectState(world, "metadata.version,29 a", isExpired ? 3 : 0);
  }
});

test.run();
