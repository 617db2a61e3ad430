// Checks that a member starts work only when its application and its group allow it.

import type { Rebalance } from "@odradek/client";
import { HEARTBEAT_MS } from "../../client/plan.ts";
import type { World } from "../../world/world.ts";

export interface Position {
  readonly partition: number;
  readonly offset: number;
}

export class MemberControl {
  isStopped = false;
  /** Since when no packet has reached the member; undefined if it is connected. */
  isolatedSinceMs: number | undefined;
  readonly #world: World;
  readonly #name: string;
  readonly #sessionTimeoutMs: number;
  readonly #assigned = new Set<number>();
  readonly #pauses = new Set<{ readonly partition: number | undefined }>();
  /** The offset that must come next after a seek, by partition. */
  readonly #seeks = new Map<number, number>();

  constructor(world: World, name: string, sessionTimeoutMs: number) {
    this.#sessionTimeoutMs = sessionTimeoutMs;
    this.#world = world;
    this.#name = name;
  }

  get isSeeking(): boolean {
    return this.#seeks.size > 0;
  }

  /** Pauses a partition, or all, until the returned function is called. */
  pause(partition: number | undefined): () => void {
    const pause = { partition };
    this.#pauses.add(pause);
    return () => void this.#pauses.delete(pause);
  }

  seek({ partition, offset }: Position): void {
    this.#seeks.set(partition, offset);
  }

  rebalanced(type: Rebalance["type"], partitions: readonly number[]): void {
    for (const partition of partitions) {
      this.#seeks.delete(partition);
      if (type === "assigned") this.#assigned.add(partition);
      else this.#assigned.delete(partition);
    }
  }

  /** Called when a handler or a batch starts. */
  expectAllowed({ partition, offset }: Position): void {
    const world = this.#world;
    const expect = (holds: boolean, checker: string, when: string): void =>
      world.expect(holds, checker, () => `${this.#name} starts ${partition}:${offset} ${when}`);
    const isPaused = [...this.#pauses].some((one) => (one.partition ?? partition) === partition);
    const sought = this.#seeks.get(partition) ?? offset;
    this.#seeks.delete(partition);
    expect(!this.isStopped, "control", "after it was stopped");
    expect(!isPaused, "control", "while it is paused");
    expect(sought === offset, "control", `after a seek to offset ${sought}`);
    expect(this.#assigned.has(partition), "membership", "without the partition");
    const isolatedMs = world.clock.monotonic() - (this.isolatedSinceMs ?? Number.POSITIVE_INFINITY);
    const hasSession = isolatedMs <= this.#sessionTimeoutMs + HEARTBEAT_MS;
    expect(hasSession, "membership", "after its session has expired");
  }
}
