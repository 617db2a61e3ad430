// The old owner's part in a move between reactors.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { testTopic } from "../../testing/images.ts";
import { ownedPartitions, writeTo } from "../../testing/owned.ts";
import { MoveParticipant, type ParticipantOptions } from "./participant.ts";

const test = suite("moves/participant");

const TOPIC = testTopic().id;
const OWNER = { thread: 0 };

/** A reactor that has released a partition with an unsynced record. */
async function afterRelease() {
  const owned = ownedPartitions();
  const { world, partitions } = owned;
  const directories = owned.directories.map(({ id }) => id);
  await owned.apply({ topics: [testTopic({ replicas: [1], leader: 1, directories })] });
  await writeTo(owned, TOPIC, "unsynced");
  const participant = new MoveParticipant({
    ownership: { assign: () => undefined },
    router: () => ({ resume: () => undefined }),
    data: { partitions },
    metadata: { isSettledAt: () => true },
    clock: world.clock,
  } as unknown as ParticipantOptions);
  const move = { from: 0, to: 1, partitions: [{ topicId: TOPIC, partition: 0 }] };
  const released = await world.settle(participant.release(OWNER, move, 0));
  assert.is(released?.length, 1);
  const isSegmentOpen = async (): Promise<boolean> => {
    await world.clock.runUntil(world.clock.monotonic() + 1000);
    return world.disk.openFiles.values().some(({ path }) => path.endsWith(".log"));
  };
  return { ...owned, participant, isSegmentOpen };
}

test("the old owner keeps an unsynced segment open until the move has finished", async () => {
  const { participant, isSegmentOpen } = await afterRelease();
  assert.ok(await isSegmentOpen(), "the kernel keeps the write error of an open file");
  await participant.finish(OWNER, undefined);
  assert.not.ok(await isSegmentOpen());
});

test("a shutdown closes the segments of a move that has not finished", async () => {
  const { world, partitions, isSegmentOpen } = await afterRelease();
  await world.settle(partitions.close());
  assert.not.ok(await isSegmentOpen());
});

test.run();
