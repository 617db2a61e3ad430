// The scrubber finds damage in a closed segment, and the replica is repaired from the others.

import { sleep } from "@odradek/base";
import type { World } from "../../world/world.ts";

const NAME = "scrubbing";

/** For leaving the ISR and fetching the batch, once the segment is due. */
const REPAIR_MS = 30_000;
const POLL_MS = 1000;

export interface Damage {
  readonly description: string;
  readonly scrubIntervalMs: number;
  readonly isRepaired: () => boolean;
}

/** Resolves when the damage is repaired. Fails if that takes two scrub intervals and a repair. */
export async function checkRepaired(world: World, damage: Damage): Promise<void> {
  const { description, scrubIntervalMs, isRepaired } = damage;
  const limitMs = 2 * scrubIntervalMs + REPAIR_MS;
  for (let waitedMs = 0; !isRepaired(); waitedMs += POLL_MS) {
    world.expect(waitedMs < limitMs, NAME, () => `Not repaired in ${limitMs} ms: ${description}`);
    await sleep(world.clock, POLL_MS);
  }
}
