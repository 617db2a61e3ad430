// When the partitions of coordinators leave the first reactor.

import { nodeId, sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../../testing/images.ts";
import { Ownership } from "../ownership.ts";
import { Balancer } from "./balancer.ts";
import type { ReactorLoad } from "./load_board.ts";
import { BALANCING } from "./policy.ts";
import type { MoveService } from "./service.ts";

const test = suite("reactors/moves/balancer");

const REACTORS = 4;
const LIGHT: ReactorLoad = { busy: 0.05, cpu: 0.05, syncs: 0, requests: 10, crossings: 0 };
const SATURATED: ReactorLoad = { ...LIGHT, busy: 1, cpu: 1 };
const PARTITIONS = Array.from({ length: 50 }, () => ({ replicas: [1] }));
const OFFSETS = { name: "__consumer_offsets", id: testUuid(1), partitions: PARTITIONS };
const TRANSACTIONS = { name: "__transaction_state", id: testUuid(3), partitions: PARTITIONS };
const EVENTS = { name: "events", id: testUuid(2), partitions: PARTITIONS };

test("coordinators spread if they keep reactor 0 saturated, and are never gathered", async () => {
  const clock = new SimulatedClock();
  const ownership = new Ownership(1);
  const image = clusterImage({ topics: [OFFSETS, TRANSACTIONS, EVENTS] });
  const moves: MoveService = {
    busiest: async () => [],
    movable: async (_, { partitions }) => partitions,
    hold: async () => true,
    drain: async () => undefined,
    acquire: async (_, { partitions, to }) => ({ partitions, owner: to, metadataEnd: 0 }),
    release: async () => undefined,
    finish: async (_, change) => change && ownership.assign(change),
  };
  let first = SATURATED;
  const ignore = (): void => undefined;
  const balancer = new Balancer({
    nodeId: nodeId(1),
    balancing: BALANCING,
    loads: () => [first, LIGHT, LIGHT, LIGHT],
    isEnabled: () => true,
    ownership,
    image: () => image,
    logger: { error: ignore, info: ignore, debug: ignore },
    startSpares: async () => true,
    moves,
    count: REACTORS,
    clock,
  });
  /** The number of reactors that own partitions of each topic. */
  const ownersAfter = async (ms: number): Promise<number[]> => {
    await clock.runFor(sleep(clock, ms));
    assert.ok(PARTITIONS.every((_, i) => ownership.ownerOf(TRANSACTIONS.id, i) === 0));
    return [OFFSETS, EVENTS].map(
      ({ id }) => new Set(PARTITIONS.map((_, i) => ownership.ownerOf(id, i))).size,
    );
  };
  balancer.start();
  assert.equal(await ownersAfter(8000), [1, REACTORS]);
  assert.equal(await ownersAfter(8000), [REACTORS, REACTORS]);
  first = LIGHT;
  assert.equal(await ownersAfter(30_000), [REACTORS, 1]);
  balancer.stop();
});

test.run();
