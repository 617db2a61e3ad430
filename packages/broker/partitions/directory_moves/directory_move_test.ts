// A move switches only if its destination has the checkpoints that a recovery needs.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { logDirectory } from "../../testing/directories.ts";
import { testUuid } from "../../testing/images.ts";
import { ownedPartitions, writeTo } from "../../testing/owned.ts";

const test = suite("moves between log directories");

test("a first gap shortly before the switch is checkpointed in the destination", async () => {
  const id = testUuid(1);
  const [source, destination] = [logDirectory("/a"), logDirectory("/b", { id: testUuid(901) })];
  const cleanerOffsets: (number | undefined)[] = [];
  const owned = ownedPartitions({
    directories: [source, destination],
    async forget({ directory, isRefresh }) {
      if (!isRefresh || directory !== destination.id) return;
      const { log } = owned.find(id);
      cleanerOffsets.push(log.compactedTo);
      if (cleanerOffsets.length === 1) await log.roll(log.endOffset + 10);
    },
  });
  const { clock, context, settle } = owned.world;
  for (const { path } of owned.directories) await settle(context.files.makeDirectory(path));
  await owned.apply({ topics: [{ name: "t", id }] });
  await writeTo(owned, id, "a");
  assert.is(owned.find(id).directory, source);
  owned.partitions.moves.start(owned.find(id), destination);
  await clock.runUntil(clock.monotonic() + 5000);
  assert.is(owned.find(id).directory, destination);
  assert.equal(cleanerOffsets, [undefined, 0]);
});

test.run();
