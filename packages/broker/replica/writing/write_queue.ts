// Keeps the writes to a partition's log in order. A write waits for earlier ones that take time,
// such as a truncation or a new segment. One that need not wait costs no promise.

import type { SharedWrite } from "./shared_write.ts";

export class WriteQueue {
  /** Goes before whatever has to wait. Undefined: nothing is gathered. */
  shared: SharedWrite | undefined;
  /** The last of the writes that wait, until it is done. */
  #last: Promise<unknown> | undefined;

  /** Whether a write that comes now has to wait. */
  get isTaken(): boolean {
    return this.#last !== undefined;
  }

  /** Does the work after all earlier writes. Later ones wait for it, even if it fails. */
  take<T>(work: () => Promise<T>): Promise<T> {
    this.writeShared();
    return this.hold(this.#last === undefined ? work() : this.#last.then(work, work));
  }

  writeShared(): void {
    const { shared } = this;
    this.shared = undefined;
    shared?.write();
  }

  /** Makes later writes wait for this one, which has begun. */
  hold<T>(work: Promise<T>): Promise<T> {
    this.#last = work;
    const done = (): void => {
      if (this.#last === work) this.#last = undefined;
    };
    work.then(done, done);
    return work;
  }
}
