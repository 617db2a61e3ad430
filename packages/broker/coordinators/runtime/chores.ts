// Decides commands that no client has sent: after loading, at regular intervals, and after changes
// of the metadata. There may be very many, so that clients are served between them.

import { type Clock, reason, sleep } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import { Slices } from "../../calls/slices.ts";
import type { Fold, FoldTypes } from "../fold.ts";
import type { LiveState } from "./live_state.ts";
import type { MetadataPosition } from "./metadata.ts";
import type { CoordinatorSettings } from "./settings.ts";

export interface ChoresOptions<T extends FoldTypes> {
  readonly fold: Fold<T>;
  readonly settings: () => CoordinatorSettings<T["settings"]>;
  readonly position: MetadataPosition;
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
  /** Aborts when the state is dropped. */
  readonly signal: AbortSignal;
}

/** Pause before commands are decided again that the log has not taken. */
const RETRY_MS = 500;

export class Chores<T extends FoldTypes> {
  readonly #options: ChoresOptions<T>;
  readonly #live: LiveState<T>;
  #isFollowing = false;

  constructor(options: ChoresOptions<T>, live: LiveState<T>) {
    this.#options = options;
    this.#live = live;
  }

  /** Decides the commands that are due before the coordinator serves. */
  async resume(): Promise<void> {
    await this.#decideAll(this.#options.fold.resume(this.#live.next));
  }

  /** Decides the regular commands at intervals, until the state is dropped. */
  async repeat(): Promise<void> {
    const { fold, clock, settings, signal } = this.#options;
    while (!signal.aborted) {
      // Rejects only when the signal aborts.
      await sleep(clock, settings().choresMs, signal).catch(() => undefined);
      if (!signal.aborted) await this.#decideAll(fold.chores(this.#live.next));
    }
  }

  /** Decides the commands that follow from changes of the metadata. */
  async followMetadata(): Promise<void> {
    const { fold, position, clock, signal } = this.#options;
    if (this.#isFollowing) return;
    this.#isFollowing = true;
    while (position.change !== undefined && !signal.aborted) {
      const { change } = position;
      const delta = change.delta instanceof Promise ? await change.delta : change.delta;
      if (signal.aborted) break;
      const isTaken = await this.#decideAll(fold.changed(this.#live.next, delta));
      if (isTaken && await this.#live.settled()) position.pass(change);
      // Rejects only when the signal aborts.
      else await sleep(clock, RETRY_MS, signal).catch(() => undefined);
    }
    this.#isFollowing = false;
  }

  /** Returns false if the log refused a record; the remaining commands are not decided then. */
  async #decideAll(commands: Iterable<T["command"]>): Promise<boolean> {
    const { clock, signal, warn } = this.#options;
    const slices = new Slices(clock, signal);
    try {
      for (const command of commands) {
        this.#live.decide(command);
        signal.throwIfAborted();
        if (slices.isOverAfterStep) await slices.pause();
      }
      return true;
    } catch (error) {
      if (signal.aborted || error instanceof Refusal) return false;
      warn(`Bug in a periodic task of a coordinator: ${reason(error)}`, error);
      return true;
    }
  }
}
