// When snapshots are due. That they are taken, metadata_replica_test.ts shows.

import { nodeId } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { snapshotLimits } from "../configured_parts.ts";
import { bytesBetweenSnapshots, ownIntervalMs } from "./snapshots.ts";

const test = suite("snapshots");

test("ownIntervalMs: nodes that began together are apart, none later than it may be", () => {
  const times = [1, 2, 3, 4, 5, 6].map((id) => ownIntervalMs(60_000, nodeId(id)))
    .sort((a, b) => a - b);
  assert.ok(times.every((ms) => ms > 54_000 && ms <= 60_000), `${times}`);
  const gaps = times.slice(1).map((ms, i) => ms - (times[i] ?? 0));
  assert.ok(gaps.every((ms) => ms > 500), `${times}`);
  assert.is(ownIntervalMs(0, nodeId(1)), 0);
});

test("the default distance between snapshots grows with their size; a set one does not", () => {
  const MIB = 2 ** 20;
  const distance = (settings: Parameters<typeof configOf>[0], lastBytes: number) => {
    const limits = snapshotLimits({ config: configOf(settings), nodeId: nodeId(1) });
    return bytesBetweenSnapshots(limits, lastBytes);
  };
  assert.is(distance({}, MIB), 20 * MIB);
  assert.is(distance({}, 128 * MIB), 128 * MIB);
  const set = { "metadata.log.max.record.bytes.between.snapshots": `${20 * MIB}` };
  assert.is(distance(set, 128 * MIB), 20 * MIB);
});

test.run();
