// The messages between two reactors, and how they cross by a port. They arrive in order, each once.

import type { FileTruncation } from "@odradek/log/disk/windows";

/** An `id` is the number of a question, a `lease` that of lent bytes. */
export type LinkMessage =
  | LinkQuestion
  | { readonly kind: "answer"; readonly id: number; readonly value: unknown }
  | LinkFailure
  | { readonly kind: "cancel"; readonly id: number }
  | LeaseMessage
  | { readonly kind: "let go"; readonly id: number; readonly window: number }
  | { readonly kind: "end leases"; readonly id: number; readonly truncation: FileTruncation };

export interface LinkQuestion {
  readonly kind: "ask";
  readonly id: number;
  /** Its number in `CALL_LIST`, which is the same for all reactors. */
  readonly call: number;
  readonly args: unknown[];
  /** The end of the metadata that the asking reactor has applied. The call waits for it. */
  readonly metadataEnd: number;
}

export interface LinkFailure {
  readonly kind: "failed";
  readonly id: number;
  readonly why: string;
  /** The call has met a broken invariant, which ends the process. */
  readonly isBug: boolean;
}

export type LeaseMessage =
  | { readonly kind: "release"; readonly lease: number }
  | { readonly kind: "revoke"; readonly lease: number; readonly why: string };

export interface MessageReceiver {
  take(message: LinkMessage): void;
  /** The other end has closed. */
  ended(): void;
}

/** The part of `MessagePort` that a link uses. Simulations have ports of their own. */
export interface LinkPort<Message = LinkMessage[]> {
  /** Clones the value, and transfers the buffers. */
  postMessage(value: unknown, moved: ArrayBuffer[]): void;
  on(event: "message", listener: (value: Message) => void): unknown;
  on(event: "close", listener: () => void): unknown;
  close(): void;
}

/** Posts all messages of a turn as one: waking a thread costs more than most calls. */
export class MessageWay {
  readonly #port: LinkPort;
  #outbox: LinkMessage[] = [];
  #moved: ArrayBuffer[] = [];

  constructor(port: LinkPort) {
    this.#port = port;
  }

  /** Called once, before anything is posted. */
  receive({ take, ended }: MessageReceiver): void {
    this.#port.on("message", (messages) => messages.forEach(take));
    this.#port.on("close", ended);
  }

  /** Returns a copy of the bytes for the next message, which must be posted in the same turn. */
  keep(bytes: Uint8Array): Uint8Array {
    const copy = bytes.slice();
    this.#moved.push(copy.buffer);
    return copy;
  }

  post(message: LinkMessage): void {
    if (this.#outbox.push(message) > 1) return;
    // Not `queueMicrotask`, for which Node.js creates an AsyncResource.
    void Promise.resolve().then(() => {
      const messages = this.#outbox;
      const moved = this.#moved;
      this.#outbox = [];
      this.#moved = [];
      this.#port.postMessage(messages, moved);
    });
  }

  close(): void {
    this.#port.close();
  }
}
