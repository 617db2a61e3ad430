// A replica's high watermark never goes back while its process lives, and no client is shown, or
// told to be safe, what lies beyond the highest that any replica has.

import type { World } from "../world/world.ts";

const NAME = "high_watermark";

export class HighWatermark {
  readonly #world: World;
  /** By replica, of one process. */
  readonly #last = new WeakMap<object, number>();
  /** By partition: the highest so far. */
  readonly #highest = new Map<string, number>();

  constructor(world: World) {
    this.#world = world;
  }

  /** `replica`: the same object as long as its process lives. */
  seen(replica: object, highWatermark: number, { name, node }: {
    readonly name: string;
    readonly node: string;
  }): void {
    const before = this.#last.get(replica) ?? 0;
    this.#last.set(replica, highWatermark);
    this.#world.expect(highWatermark >= before, NAME, () =>
      `${name} on ${node}: the high watermark went from ${before} back to ${highWatermark}`);
    if (highWatermark > this.highest(name)) this.#highest.set(name, highWatermark);
  }

  /** The replica has discarded its log, and starts again from 0. */
  emptied(replica: object): void {
    this.#last.delete(replica);
  }

  highest(name: string): number {
    return this.#highest.get(name) ?? 0;
  }

  /** With `odradek.fsync=always`, a leader commits only what it has synced itself. */
  checkSynced(
    { name, node }: { readonly name: string; readonly node: string },
    highWatermark: number,
    { durableEndOffset }: { readonly durableEndOffset: number },
  ): void {
    this.#world.expect(highWatermark <= durableEndOffset, NAME, () =>
      `${name} on ${node}: the high watermark is ${highWatermark}, but the log is synced only ` +
      `below ${durableEndOffset}`);
  }

  /** A client was told of a record at this offset. */
  checkCommitted(name: string, offset: number, what: string): void {
    const highest = this.highest(name);
    this.#world.expect(offset < highest, NAME, () =>
      `${what} at ${name} ${offset}, and nobody's high watermark is above ${highest}`);
  }
}
