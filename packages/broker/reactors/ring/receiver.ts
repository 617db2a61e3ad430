// Frames out of a ring, read where they lie. The receiver may keep it: its room is not written
// again until it is given back.

import { FlatReader } from "./flat_fields.ts";
import { RingReader } from "./ring.ts";
import type { PostMessage } from "./sender.ts";
import type { SharedMemory } from "./shared_words.ts";

export class FrameReceiver {
  readonly #memory: SharedMemory;
  readonly #ring: RingReader;
  readonly #post: PostMessage;
  readonly #take: (fields: FlatReader) => void;
  readonly #fields = new FlatReader();
  /** Contents that came by messages, for frames to which it has not come yet. */
  readonly #beside: ArrayBuffer[] = [];
  /** A frame whose content has not come yet holds up those behind it. */
  #isHeldUp = false;
  #isKept = false;

  /** `take` gets each frame, at its first byte. */
  constructor(
    memory: SharedMemory,
    { post, take }: { readonly post: PostMessage; readonly take: (fields: FlatReader) => void },
  ) {
    this.#memory = memory;
    this.#ring = new RingReader(memory.words, memory.buffer);
    this.#post = post;
    this.#take = take;
  }

  /** The content of a frame has come by a message. */
  bring(content: ArrayBuffer): void {
    this.#beside.push(content);
  }

  /** Where the sent frames are that were not taken yet. `read` takes all that are in the ring. */
  unread(): "none" | "in the ring" | "delayed" {
    // The backlog comes first, because its frames move into the ring.
    if (this.#isHeldUp || this.#ring.hasBacklog) return "delayed";
    return this.#ring.look() ? "in the ring" : "none";
  }

  /** Takes the frames that are there, and not those that come meanwhile; false: there was none. */
  read(): boolean {
    if (this.#isHeldUp) {
      if (this.#beside.length === 0) return false;
      this.#isHeldUp = false;
      this.#takeFrame();
    } else if (!this.#ring.look()) return false;
    while (this.#ring.take()) {
      this.#isHeldUp = this.#ring.length < 0 && this.#beside.length === 0;
      if (this.#isHeldUp) break;
      this.#takeFrame();
    }
    return true;
  }

  #takeFrame(): void {
    const { position, start, length } = this.#ring;
    const beside = length < 0 ? this.#beside.shift() : undefined;
    if (beside === undefined) this.#fields.from(this.#memory.buffer, start);
    else this.#fields.from(beside, 0);
    this.#isKept = false;
    this.#take(this.#fields);
    if (!this.#isKept) this.giveBack(position);
  }

  /** While one is taken: it is kept until it is given back by what this returns. */
  keep(): number {
    this.#isKept = true;
    return this.#ring.position;
  }

  giveBack(position: number): void {
    this.#ring.giveBack(position);
    if (this.#ring.mustWake()) this.#post(0);
  }

  /** As `RingReader.sleep`. */
  sleep(): boolean {
    return this.#ring.sleep();
  }

  wake(): void {
    this.#ring.wake();
  }
}
