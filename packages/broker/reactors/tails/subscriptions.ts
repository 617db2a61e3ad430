// The partitions of this reactor whose ends one other reactor receives. A subscription starts when
// a consumer over there reaches the end of a log, and either side can end it.

import type { Replica } from "../../replica/replica.ts";
import { TailFeed } from "../../replica/reading/tail_feed.ts";
import { FRAME, writeNumber } from "../ring/frames.ts";
import type { FrameSender } from "../ring/sender.ts";
import { writeSubscribed, writeTailUpdate } from "./tail_frames.ts";

/** Limits the updates that wait for a full ring. The other reactor then has to ask again. */
const BACKLOG_FRAMES_MAX = 256;

export class TailSubscriptions {
  readonly #output: FrameSender;
  readonly #replicas = new Set<Replica>();
  readonly #feeds = new Map<number, TailFeed>();
  #lastId = 0;

  constructor(output: FrameSender) {
    this.#output = output;
  }

  add(replica: Replica): void {
    const output = this.#output;
    if (this.#replicas.has(replica) || output.backlog > 0) return;
    const id = ++this.#lastId;
    const feed: TailFeed = new TailFeed(replica, {
      update: (update) => {
        if (output.backlog < BACKLOG_FRAMES_MAX) writeTailUpdate(output, id, update);
        else feed.end();
      },
      ended: () => {
        this.#replicas.delete(replica);
        if (this.#feeds.delete(id)) writeNumber(output, FRAME.tailEnded, id);
      },
    });
    this.#replicas.add(replica);
    this.#feeds.set(id, feed);
    writeSubscribed(output, id, replica);
    feed.look();
  }

  /** The other reactor has unsubscribed. */
  remove(id: number): void {
    const feed = this.#feeds.get(id);
    this.#feeds.delete(id);
    feed?.end();
  }

  end(): void {
    for (const id of this.#feeds.keys()) this.remove(id);
  }
}
