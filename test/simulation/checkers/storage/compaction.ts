// Compaction may remove an acknowledged record only if a later record has the same key. This is
// checked in the segment files of every replica, since clients see only the leader's.

import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import type { World } from "../../world/world.ts";

const NAME = "compaction";

export const COMPACTED = "compacted";

interface Value {
  readonly offset: number;
  readonly value: string;
}

export interface CompactedReplica {
  readonly node: string;
  readonly disk: SimulatedDisk;
  /** The partition's directory. */
  readonly path: string;
}

const utf8 = new TextDecoder();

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

/** The last record of each key. While segments are being replaced, a `.swap` file holds theirs. */
function storedValues({ disk, path }: CompactedReplica): Map<string, Value> {
  const values = new Map<string, Value>();
  for (const { name } of disk.tree.list(path) ?? []) {
    if (!name.endsWith(".log") && !name.endsWith(".log.swap")) continue;
    const { content, size } = disk.tree.file(`${path}/${name}`);
    for (const batch of readBatches(content.subarray(0, size))) {
      for (const { key, value, offset } of readRecords(batch)) {
        const text = utf8.decode(key ?? undefined);
        if (offset < (values.get(text)?.offset ?? -1)) continue;
        values.set(text, { offset, value: utf8.decode(value ?? undefined) });
      }
    }
  }
  return values;
}
