// Compaction may remove an acknowledged record only if a later record has the same key. This is
// checked in the segment files of every replica, since clients see only the leader's.

import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { storedRecords } from "../../truth/stored_records.ts";
import type { World } from "../../world/world.ts";

const NAME = "compaction";

export const COMPACTED = "compacted";

interface Value {
  readonly offset: number;
  readonly value: string | null;
}

export interface CompactedReplica {
  readonly node: string;
  readonly disk: SimulatedDisk;
  /** The partition's directory. */
  readonly path: string;
}

export class LatestValues {
  readonly #world: World;
  readonly #acknowledged = new Map<string, Value>();

  constructor(world: World) {
    this.#world = world;
  }

  acknowledged(key: string, value: Value): void {
    const known = this.#acknowledged.get(key)?.offset ?? -1;
    if (value.offset > known) this.#acknowledged.set(key, value);
  }

  /** Checks a replica that is in the ISR and whose node serves. */
  check(replica: CompactedReplica): void {
    const stored = storedValues(replica);
    for (const [key, { offset, value }] of this.#acknowledged) {
      const found = stored.get(key);
      const isKept =
        found?.offset === offset ? found.value === value : (found?.offset ?? -1) > offset;
      this.#world.expect(
        isKept,
        NAME,
        () =>
          `${key}=${value} was acknowledged at ${COMPACTED}-0 ${offset}, but ${replica.node} has ` +
          (found === undefined ? "no record of that key" : `${found.value} at ${found.offset}`),
      );
    }
  }
}

/** The last record of each key. */
function storedValues({ disk, path }: CompactedReplica): Map<string, Value> {
  const records = [...storedRecords(disk, path).values()].sort((a, b) => a.offset - b.offset);
  return new Map(records.map((record) => [record.key, record]));
}
