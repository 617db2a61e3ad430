// The parts of a partition that only exist once a request uses it: its waiters and its queue of
// writes. Most partitions of a node are idle, and save the memory for them.

import { WriteQueue } from "./writing/write_queue.ts";
import { type Waitable, Waiters } from "../calls/waiters.ts";

export class Activity {
  #waiters: Waiters | undefined;
  #followers: Waitable | undefined;
  #writes: WriteQueue | undefined;
  #syncWaiters: Waiters | undefined;
  /** The requests that keep the replica on its reactor. */
  requests = 0;
  /** While it is set, an elected replica does not lead. */
  isTruncating = false;
  /** When a consumer last read from this follower, in whole monotonic seconds. */
  readAtS: number | undefined;

  /** Requests that wait until more is committed. */
  get waiters(): Waiters {
    return (this.#waiters ??= new Waiters());
  }

  /** Fetches of followers. They read uncommitted records too, so each append wakes them. */
  get followers(): Waitable {
    return (this.#followers ??= { waiters: new Waiters() });
  }

  /** Appends with acks=1, which wait only for the leader's own disk. */
  get syncWaiters(): Waiters {
    return (this.#syncWaiters ??= new Waiters());
  }

  /** Puts the writes to the log in order. */
  get writes(): WriteQueue {
    return (this.#writes ??= new WriteQueue());
  }

  /** Whether a write has to wait for others now. */
  get isWriteWaiting(): boolean {
    return this.#writes?.isTaken === true;
  }

  /** Whether a request or a write is pending. */
  get isBusy(): boolean {
    const isWriting = this.isWriteWaiting || this.#writes?.shared !== undefined;
    return isWriting || this.requests > 0;
  }

  writeShared(): void {
    this.#writes?.writeShared();
  }

  /** Called when more is committed, or something else changes that `waiters` wait for. */
  wake(): void {
    this.#waiters?.wake();
  }

  wakeSyncWaiters(): void {
    this.#syncWaiters?.wake();
  }

  /** Called when the log has changed. */
  wakeFollowers(): void {
    this.#followers?.waiters.wake();
  }
}
