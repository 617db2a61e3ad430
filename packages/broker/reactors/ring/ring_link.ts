// Both ends of the way between two reactors over two rings, one for each direction.

import type { MemoryBudget } from "@odradek/base";
import type { PlaceViews } from "../link/borrowed_lease.ts";
import { RemoteTails, type RemoteTailsOptions } from "../tails/remote_tails.ts";
import { TailSubscriptions } from "../tails/subscriptions.ts";
import { readSubscribed, readTailUpdate } from "../tails/tail_frames.ts";
import { AskedCalls, type HotCalls } from "./asked_calls.ts";
import { readAppended } from "./append_frames.ts";
import { readRead } from "./fetch_frames.ts";
import { type FetchedParts, readFetched } from "./fetched_frames.ts";
import type { FlatReader } from "./flat_fields.ts";
import { FRAME, readFailed } from "./frames.ts";
import { ValuePacker, ValueUnpacker } from "./packed.ts";
import type { RingPolling } from "./polling.ts";
import { FrameReceiver } from "./receiver.ts";
import { FrameSender, type PostMessage, type RingMessage } from "./sender.ts";
import { type HotService, ServedCalls } from "./served_calls.ts";
import type { SharedMemory } from "./shared_words.ts";

export interface RingLinkOptions {
  /** A ring (`ringBuffer`) for what goes over; the other side's incoming one. */
  readonly outgoing: SharedMemory;
  /** A ring for what comes. */
  readonly incoming: SharedMemory;
  /** To the other side's `receive`; a buffer is transferred. */
  readonly post: PostMessage;
  readonly polling: RingPolling;
  readonly windows: PlaceViews;
  readonly tails: RemoteTailsOptions;
  /** Is charged for the frames that wait for space in the outgoing ring. */
  readonly backlogMemory?: MemoryBudget | undefined;
  /** Takes what the other side has sent by `send`. */
  readonly take: (value: unknown) => void;
}

export class RingLink {
  /** The other reactor's partitions. */
  readonly partitions: HotCalls;
  readonly #options: RingLinkOptions;
  readonly #output: FrameSender;
  readonly #input: FrameReceiver;
  readonly #asked: AskedCalls;
  readonly #served: ServedCalls;
  readonly #tails: RemoteTails;
  readonly #subscriptions: TailSubscriptions;
  readonly #packer = new ValuePacker();
  readonly #unpacker = new ValueUnpacker();
  #service: HotService | undefined;
  #isEnded = false;

  constructor(options: RingLinkOptions) {
    const { outgoing, incoming, post, windows } = options;
    this.#options = options;
    this.#output = new FrameSender(outgoing, post, options.backlogMemory);
    this.#input = new FrameReceiver(incoming, { post, take: (fields) => this.#take(fields) });
    this.#tails = new RemoteTails(this.#output, options.tails);
    this.#subscriptions = new TailSubscriptions(this.#output);
    this.#asked = new AskedCalls({
      output: this.#output,
      windows,
      input: this.#input,
      tails: this.#tails,
      metadataEnd: () => this.#service?.metadata.endOffset ?? 0,
    });
    this.partitions = this.#asked;
    this.#served = new ServedCalls({
      input: this.#input,
      output: this.#output,
      subscriptions: this.#subscriptions,
      answerPacked: (id, value) => this.#sendPacked(FRAME.packedAnswer, id, value),
    });
  }

  /** From now on the other reactor is answered. */
  serve(service: HotService): void {
    this.#service = service;
    this.#served.serve(service);
    this.#options.polling.add(this.#input);
  }

  /** A message of the other side's has come. */
  receive(message: RingMessage): void {
    if (message !== 0) this.#input.bring(message);
    this.#output.sendWaiting();
    this.#options.polling.wake();
  }

  /** A value of any shape, in order with everything else. */
  send(value: unknown): void {
    this.#sendPacked(FRAME.packed, 0, value);
  }

  /** The other reactor has stopped, or this one does. */
  end(): void {
    this.#isEnded = true;
    this.#options.polling.remove(this.#input);
    this.#asked.end();
    this.#served.end();
    this.#tails.end();
    this.#subscriptions.end();
    this.#output.clear();
  }

  #sendPacked(kind: number, id: number, value: unknown): void {
    if (this.#isEnded) return;
    const bytes = this.#packer.pack(value);
    const to = this.#output.begin(1 + 8 + 4 + bytes.length);
    to.byte(kind);
    to.number(id);
    to.bytes(bytes);
    this.#output.end();
  }

  #take(fields: FlatReader): void {
    const kind = fields.byte();
    switch (kind) {
      case FRAME.append:
        return this.#served.append(fields);
      case FRAME.fetch:
        return this.#served.fetch(fields);
      case FRAME.wait:
        return this.#served.wait(fields);
      case FRAME.cancel:
        return this.#served.cancel(fields.number());
      case FRAME.release:
        return this.#served.release(fields.number());
      case FRAME.read:
        return this.#served.count(readRead(fields));
      case FRAME.unsubscribe:
        return this.#subscriptions.remove(fields.number());
      default:
        this.#takeAnswer(kind, fields);
    }
  }

  #takeAnswer(kind: number, fields: FlatReader): void {
    if (kind === FRAME.failed) return this.#asked.failed(readFailed(fields));
    const number = fields.number();
    switch (kind) {
      case FRAME.appended:
        return this.#asked.answered(number, readAppended(fields));
      case FRAME.fetched:
        return this.#asked.fetched(number, readFetched(fields));
      case FRAME.subscribed:
        return this.#tails.add(number, readSubscribed(fields));
      case FRAME.tailUpdate:
        return this.#tails.update(number, readTailUpdate(fields));
      case FRAME.tailEnded:
        return this.#tails.remove(number);
      case FRAME.waited:
        return this.#asked.answered(number, undefined);
      case FRAME.revoke:
        return this.#asked.revoked(number, fields.text());
      case FRAME.packedAnswer:
        return this.#asked.fetched(number, this.#unpacker.unpack(fields.bytes()) as FetchedParts);
      case FRAME.packed:
        return this.#options.take(this.#unpacker.unpack(fields.bytes()));
    }
  }
}
