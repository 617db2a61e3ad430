// Decisions that are not committed yet. For each end offset it keeps the state that becomes the
// committed one when everything below is committed, and the replies and effects to release then.

import type { Reply } from "../fold.ts";

/** The replies and effects of a decision, which leave the coordinator when it is committed. */
export interface Release<Body, Effect> {
  readonly replies: readonly Reply<Body>[];
  readonly effects: readonly Effect[];
}

interface Version<State, Body, Effect> {
  readonly endOffset: number;
  state: State;
  replies: Reply<Body>[];
  readonly effects: Effect[];
}

const NOTHING = { replies: [], effects: [] };

export class Versions<State, Body, Effect = never> {
  #committed: State;
  /** In ascending order of end offsets, which are unique. */
  #waiting: Version<State, Body, Effect>[] = [];

  constructor(committed: State) {
    this.#committed = committed;
  }

  /** The newest committed state, from which queries are answered. */
  get committed(): State {
    return this.#committed;
  }

  /** Adds the state after a decision. Returns what is released at once. */
  take(
    endOffset: number,
    decided: Release<Body, Effect> & { readonly state: State },
    isAppended: boolean,
  ): Release<Body, Effect> {
    const { state, replies, effects } = decided;
    const last = this.#waiting.at(-1);
    if (isAppended) {
      this.#waiting.push({ endOffset, state, replies: [...replies], effects: [...effects] });
    } else if (last === undefined) {
      // With no append under way, a change without a record counts as committed.
      this.#committed = state;
      return decided;
    } else {
      last.state = state;
      last.replies.push(...replies);
      last.effects.push(...effects);
    }
    return NOTHING;
  }

  /** Everything below the offset is committed. Returns what is released by that. */
  commitTo(endOffset: number): Release<Body, Effect> {
    const done = this.#waiting.filter((version) => version.endOffset <= endOffset);
    const last = done.at(-1);
    if (last === undefined) return NOTHING;
    this.#waiting = this.#waiting.slice(done.length);
    this.#committed = last.state;
    if (done.length === 1) return { replies: last.replies, effects: last.effects };
    return {
      replies: done.flatMap(({ replies }) => replies),
      effects: done.flatMap(({ effects }) => effects),
    };
  }

  /** Returns the calls that have waited too long. Their decisions may still be committed. */
  giveUp(endOffset: number): number[] {
    const late = this.#waiting.filter((version) => version.endOffset <= endOffset);
    const calls = late.flatMap(({ replies }) => replies.map(({ call }) => call));
    for (const version of late) version.replies = [];
    return calls;
  }
}
