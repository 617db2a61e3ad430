// Two sockets of one thread that are connected to each other: what the threads of a node have
// between them, for simulations and tests. Bytes arrive in a later turn, in order.

import type { Address, Lease, Receiver, Socket } from "@odradek/base";

/** What nobody should see. */
const SPOILT = 0xdb;

const HERE: Address = { host: "local", port: 0 };

export type Deliver = (arrive: () => void) => void;

export interface PairOptions {
  readonly addresses?: readonly [Address, Address];
  /** When the bytes, or the end, of a side arrive at the other; a microtask later if absent. */
  readonly deliver?: Deliver | readonly [fromFirst: Deliver, fromSecond: Deliver];
  /** Where a write of so many bytes is cut into two that arrive one by one; nowhere if absent. */
  readonly cutAt?: (length: number) => number;
  /**
   * Present: like a real socket, a paused one reports the other side's end without waiting for
   * `resume`, unless that is a regular close behind unread bytes. Called each time it does.
   * Only such a socket stays half open; the others end at once, like those between threads.
   */
  readonly endedEarly?: () => void;
}

export function socketPair(
  options: PairOptions = {},
): [MemorySocket, MemorySocket] {
  const [first, second] = options.addresses ?? [HERE, HERE];
  const { deliver = queueMicrotask, cutAt = (length) => length, endedEarly } = options;
  const [fromFirst, fromSecond] = typeof deliver === "function" ? [deliver, deliver] : deliver;
  const a = new MemorySocket([first, second], { deliver: fromFirst, cutAt, endedEarly });
  const b = new MemorySocket([second, first], { deliver: fromSecond, cutAt, endedEarly });
  a.other = b;
  b.other = a;
  return [a, b];
}

interface SocketOptions {
  readonly deliver: Deliver;
  readonly cutAt: (length: number) => number;
  readonly endedEarly: (() => void) | undefined;
}

/** Watches one socket, whichever thread owns it. The bytes are valid only during the call. */
export interface SocketObserver {
  /** Called before the socket's receiver gets the bytes. */
  received(bytes: Uint8Array): void;
  /** Also called for a write after the connection has ended. */
  sent(bytes: Uint8Array): void;
  ended(): void;
}

/** A write that waits for a slow reader. Its parts are read only when they are sent. */
interface PendingWrite {
  readonly parts: readonly Uint8Array[];
  readonly leases: readonly Lease[];
}

/** With more pending bytes `write` returns false. Small, so that simulated load reaches it. */
const BACKLOG_BYTES = 256;

export class MemorySocket implements Socket {
  readonly local: Address;
  readonly remote: Address;
  pendingBytes = 0;
  readonly #deliver: (arrive: () => void) => void;
  readonly #cutAt: (length: number) => number;
  readonly #endedEarly: (() => void) | undefined;
  /** Undefined unless the other side has stopped reading. */
  #pending: PendingWrite[] | undefined;
  #isClosing = false;
  other: MemorySocket | undefined;
  observer: SocketObserver | undefined;
  /** Keeps the socket for its next owner and returns its handle. Absent: it cannot move. */
  onHandOver: ((socket: MemorySocket) => number) | undefined;
  #receiver: Receiver | undefined;
  isPaused = false;
  #isEnded = false;
  #isHandedOver = false;
  #hasInputEnded = false;
  readonly #arrived: (() => void)[] = [];

  constructor(
    [local, remote]: readonly [Address, Address],
    { deliver, cutAt, endedEarly }: SocketOptions,
  ) {
    this.#endedEarly = endedEarly;
    this.local = local;
    this.remote = remote;
    this.#deliver = deliver;
    this.#cutAt = cutAt;
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  receive(receiver: Receiver): void {
    if (this.#isEnded && this.#isHandedOver) return receiver.ended(undefined);
    this.#receiver = receiver;
    this.#hand();
  }

  write(parts: readonly Uint8Array[], leases: readonly Lease[] = []): boolean {
    if (this.#pending === undefined || this.#isEnded) {
      this.#send({ parts, leases });
      return true;
    }
    for (const lease of leases) lease.holder = this;
    this.#pending.push({ parts: [...parts], leases: [...leases] });
    this.pendingBytes += parts.reduce((sum, part) => sum + part.length, 0);
    return this.pendingBytes <= BACKLOG_BYTES;
  }

  get holdsParts(): boolean {
    return this.#pending !== undefined && this.#pending.length > 0;
  }

  /** Writes and their leases wait until `unblock`, as if the other side's buffers were full. */
  block(): void {
    this.#pending ??= [];
  }

  /** Sends the pending writes, and returns their number. */
  unblock(): number {
    const pending = this.#takePending();
    for (const write of pending) this.#send(write);
    if (this.#isClosing) this.#end(undefined, { isReset: false });
    else if (pending.length > 0) this.#receiver?.drained();
    return pending.length;
  }

  #takePending(): readonly PendingWrite[] {
    const pending = this.#pending ?? [];
    this.#pending = undefined;
    this.pendingBytes = 0;
    return pending;
  }

  #send({ parts, leases }: PendingWrite): void {
    const bytes = joined(parts);
    for (const lease of leases) lease.release();
    this.observer?.sent(bytes);
    if (this.#isEnded) return;
    const cut = this.#cutAt(bytes.length);
    this.#deliver(() => {
      for (const piece of [bytes.subarray(0, cut), bytes.subarray(cut)]) {
        if (piece.length === 0) continue;
        this.other?.arrive((to) => {
          this.other?.observer?.received(piece);
          hand(piece, to);
        });
      }
    });
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.#hand();
  }

  close(): void {
    if (this.pendingBytes > 0) this.#isClosing = true;
    else this.#end(undefined, { isReset: false });
  }

  destroy(cause?: Error): void {
    this.#dropPending();
    this.#end(cause, { isReset: true });
  }

  handOver(): number | undefined {
    if (this.#isEnded || this.#hasInputEnded || this.onHandOver === undefined) return undefined;
    this.#receiver = undefined;
    this.#isHandedOver = true;
    this.isPaused = false;
    return this.onHandOver(this);
  }

  /** Something has come from the other side. */
  arrive(hand: (receiver: Receiver) => void): void {
    if (this.#isEnded || this.#hasInputEnded) return;
    this.#arrived.push(() => {
      if (this.#receiver !== undefined && !this.#isEnded) hand(this.#receiver);
    });
    this.#hand();
  }

  #hand(): void {
    while (!this.isPaused && this.#receiver !== undefined) {
      const next = this.#arrived.shift();
      if (next === undefined) return;
      next();
    }
  }

  /** Both sides learn of it: this one in a turn of its own, the other after what was sent. */
  #end(cause: Error | undefined, { isReset }: { readonly isReset: boolean }): void {
    if (this.#isEnded) return;
    this.#deliver(() => this.other?.endFromAfar(isReset));
    queueMicrotask(() => this.#endHere(cause));
  }

  endFromAfar(isReset: boolean): void {
    const isWaiting = this.isPaused && this.#receiver !== undefined && !this.#isEnded;
    if (this.#endedEarly !== undefined && isWaiting && (isReset || this.#arrived.length === 0)) {
      this.#endedEarly();
      return this.#endInput();
    }
    this.#arrived.push(() => this.#endInput());
    this.#hand();
  }

  #endInput(): void {
    if (this.#isEnded || this.#hasInputEnded) return;
    const receiver = this.#receiver;
    const staysOpen = this.#endedEarly !== undefined && !this.#isClosing;
    if (!staysOpen || receiver?.inputEnded === undefined) return this.#endHere(undefined);
    this.#hasInputEnded = true;
    this.#arrived.length = 0;
    receiver.inputEnded();
    // The other side discards what it has not read.
    this.unblock();
  }

  #endHere(cause: Error | undefined): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#dropPending();
    this.observer?.ended();
    this.#receiver?.ended(cause);
  }

  #dropPending(): void {
    for (const { leases } of this.#takePending()) for (const lease of leases) lease.release();
  }
}

const CHUNK_BYTES = 64 * 1024;
/** What small writes are copied to, one after the other: an allocation for each costs more. */
let chunk = new Uint8Array(CHUNK_BYTES);
let used = 0;

function room(length: number): Uint8Array {
  if (length > CHUNK_BYTES / 8) return new Uint8Array(length);
  if (used + length > CHUNK_BYTES) {
    chunk = new Uint8Array(CHUNK_BYTES);
    used = 0;
  }
  used += length;
  return chunk.subarray(used - length, used);
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = room(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

/** Afterwards they are as good as gone, like those in the shared buffer of a real socket. */
function hand(bytes: Uint8Array, to: Receiver): void {
  to.received(bytes);
  bytes.fill(SPOILT);
}
