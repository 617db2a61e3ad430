// Calls on share partitions that belong to several reactors, or move between them.

import type { PartitionRef } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionService } from "../../partitions/service.ts";
import { nothingAcquired, type ShareService } from "../../features/share/partitions/service.ts";
import { testUuid } from "../../testing/images.ts";
import type { ReactorServices } from "../link/calls.ts";
import { routedOver } from "../link/routed.ts";
import { Ownership } from "../ownership.ts";
import { PartitionRouter } from "./partition_router.ts";
import { ShareRouter } from "./share_router.ts";

const test = suite("reactors/moves/share_router");

const MEMBER = { groupId: "workers", memberId: "a" };
const LIMITS = {
  bytesMax: 1,
  minOneBatch: true,
  isRetry: false,
};
const refsOf = (...partitions: number[]): PartitionRef[] =>
  partitions.map((partition) => ({ topicId: testUuid(1), partition }));

/** The router of reactor 0. Reactor n has partition n, and each call there finds three records. */
function bench() {
  const events: string[] = [];
  const sharesOf = (reactor: number): Partial<ShareService> => ({
    acquire: async (calls, { recordsMax, minOneBatch }) => {
      events.push(`${recordsMax} from ${calls.map((one) => one.partition)} on ${reactor}`);
      assert.is(minOneBatch, events.length === 1);
      const acquired = [{ firstOffset: 1, lastOffset: Math.min(3, recordsMax), deliveryCount: 1 }];
      return calls.map((_, i) => ({ ...nothingAcquired("read"), acquired: i > 0 ? [] : acquired }));
    },
    acknowledge: (calls) => {
      events.push(`acknowledge on ${reactor}`);
      return calls.map(() => ({}));
    },
  });
  const ownership = new Ownership(3);
  const assign = (partition: number, owner: number): void =>
    ownership.assign({ partitions: refsOf(partition), owner, metadataEnd: 0 });
  for (const reactor of [0, 1, 2]) assign(reactor, reactor);
  const services = [0, 1, 2].map((i) => ({ shares: sharesOf(i) }) as ReactorServices);
  const all = routedOver(services, { own: 0, ownerOf: ownership.ownerOf }).shares;
  const unused = {} as PartitionService;
  const moves = new PartitionRouter({ others: [], index: 0, ownership, own: unused, all: unused });
  const own = (services[0] as ReactorServices).shares;
  return {
    events,
    moves,
    assign,
    router: new ShareRouter({ index: 0, ownership, moves, own, all }),
  };
}

test("reactors use up MaxRecords in turn", async () => {
  const { events, router } = bench();
  const outcomes = await router.acquire(refsOf(1, 0, 2), { ...MEMBER, ...LIMITS, recordsMax: 5 });
  assert.equal(events, ["5 from 1 on 1", "2 from 0 on 0"]);
  assert.equal(outcomes[2], nothingAcquired("read"));
});

test("a move that begins during a fetch holds its remaining calls for the new owner", async () => {
  const { events, moves, assign, router } = bench();
  const acquiring = router.acquire(refsOf(0, 1, 2), { ...MEMBER, ...LIMITS, recordsMax: 9 });
  moves.hold(refsOf(1));
  const acknowledging = router.acknowledge(
    [{ ...(refsOf(1)[0] as PartitionRef), batches: [] }],
    MEMBER,
  );
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(events, ["9 from 0 on 0"]);
  assign(1, 2);
  moves.resume();
  await Promise.all([acquiring, acknowledging]);
  assert.equal(events.slice(1), ["acknowledge on 2", "6 from 1,2 on 2"]);
});

test.run();
