// A server's TCP stream that sends a large response in slices, one per event loop iteration. While
// the client keeps reading, the kernel accepts any amount in one call, so a response of several
// megabytes would block all other connections for 10 ms or more.
//
// Large ranges of records go from the page cache to the socket without a copy.

import net from "node:net";
import type { Lease, Receiver } from "@odradek/base";
import { isBrokenPipe } from "./broken_pipe.ts";
import { queueSlice } from "./slice_queue.ts";

export const SLICE_BYTES = 512 * 1024;
/** A follower gets its response in fewer iterations, since writes with acks=all wait for it. */
const URGENT_SLICE_BYTES = 4 * SLICE_BYTES;
/** A response with one partition of the default fetch size is written at once. */
const UNSLICED_BYTES_MAX = 1280 * 1024;
/** Copying fewer bytes costs less than the additional system calls. */
export const ZERO_COPY_BYTES_MIN = 64 * 1024;
/** Copied if `sendTo` finds the socket full, because only a write lets Node wait for it. */
const PROBE_BYTES = 16 * 1024;
/** Node's name for the encoding of bytes. */
const BUFFER = "buffer" as BufferEncoding;

type Done = (error?: Error | null) => void;

/** Bytes to write. With `lease`, they are the last bytes of a lease that supports `sendTo`. */
type Part = Uint8Array & { readonly lease?: Lease };

interface Chunk {
  readonly chunk: Part;
  readonly encoding: BufferEncoding;
}

interface WithHandle {
  readonly _handle?: { readonly fd: number } | null;
}

/** One write in progress. */
interface Transfer {
  /** The unsent parts, last first. Their bytes may be mapped, and are not touched. */
  readonly rest: Part[];
  readonly done: Done;
  /** The bytes that may still be sent in this event loop iteration. */
  budget: number;
}

/** The bytes that a socket may send in one event loop iteration. */
export function sliceBytes(receiver: Pick<Receiver, "isUrgent"> | undefined): number {
  return receiver?.isUrgent === true ? URGENT_SLICE_BYTES : SLICE_BYTES;
}

/** Marks the parts that `SlicedStream` need not copy. `leases` must be in their order. */
export function withLeases(
  parts: readonly Uint8Array[],
  leases: readonly Lease[],
): readonly Uint8Array[] {
  let marked: Part[] | undefined;
  let index = 0;
  for (const lease of leases) {
    const { bytes } = lease;
    if (bytes.length < ZERO_COPY_BYTES_MIN || !lease.isZeroCopy || !lease.sendTo) continue;
    index = parts.indexOf(bytes, index);
    if (index < 0) break;
    marked ??= [...parts];
    // Node would replace any other view with a Buffer.
    const chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    marked[index] = Object.assign(chunk, { lease });
  }
  return marked ?? parts;
}

export class SlicedStream extends net.Socket {
  receiver: Pick<Receiver, "isUrgent"> | undefined;
  /** As `Socket.awaitsTurn`. */
  awaitsTurn = false;
  #waitingBytes = 0;

  /** The bytes of the current write that are not handed to the kernel yet. Node omits them. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Negative for a destroyed socket, whose descriptor may belong to another one by now. */
  get #fd(): number {
    return (this as WithHandle)._handle?.fd ?? -1;
  }

  override _write(chunk: Part, encoding: BufferEncoding, done: Done): void {
    const isPlain = chunk.length <= UNSLICED_BYTES_MAX && chunk.lease === undefined;
    if (isPlain) super._write(chunk, encoding, this.#ignoringBrokenPipe(done));
    else this._writev([{ chunk, encoding }], done);
  }

  override _writev(chunks: Chunk[], written: Done): void {
    const done = this.#ignoringBrokenPipe(written);
    let length = 0;
    let hasLease = false;
    for (const { chunk } of chunks) {
      length += chunk.length;
      hasLease ||= chunk.lease !== undefined;
    }
    const isSliced = length > UNSLICED_BYTES_MAX;
    if (!isSliced && !hasLease) return super._writev?.(chunks, done);
    this.#waitingBytes = length;
    const rest = chunks.map(({ chunk }) => chunk).reverse();
    this.#send({ rest, done, budget: isSliced ? sliceBytes(this.receiver) : length });
  }

  #ignoringBrokenPipe(done: Done): Done {
    return (error) => {
      this.#waitingBytes = 0;
      done(isBrokenPipe(error) ? undefined : error);
    };
  }

  #send(transfer: Transfer): void {
    const { rest, done } = transfer;
    let copiedBytes = 0;
    while (copiedBytes === 0 && transfer.budget > 0 && rest.at(-1)?.lease !== undefined) {
      copiedBytes = this.#sendFromFile(transfer);
    }
    if (rest.length === 0) return done();
    if (transfer.budget === 0) {
      transfer.budget = sliceBytes(this.receiver);
      this.awaitsTurn = true;
      return queueSlice(() => {
        this.awaitsTurn = false;
        this.#send(transfer);
      }, this.receiver?.isUrgent);
    }
    const chunks =
      copiedBytes > 0 ? [this.#take(transfer, copiedBytes)] : this.#takeCopied(transfer);
    super._writev?.(Object.assign(chunks, { allBuffers: true }), (error) => {
      if (error) done(error);
      else this.#send(transfer);
    });
  }

  /** Sends from the next part. Returns how many of its bytes must be copied next. */
  #sendFromFile(transfer: Transfer): number {
    const { lease, length } = transfer.rest.at(-1) as Required<Part>;
    const fd = this.#fd;
    const offered = Math.min(length, transfer.budget);
    const sent = fd < 0 ? undefined : lease.sendTo?.(fd, lease.bytes.length - length, offered);
    if (sent === undefined) return offered;
    this.#take(transfer, sent);
    return sent === offered ? 0 : PROBE_BYTES;
  }

  /** Takes the parts up to the next one that need not be copied. */
  #takeCopied(transfer: Transfer): Chunk[] {
    const { rest } = transfer;
    const chunks: Chunk[] = [];
    while (transfer.budget > 0 && rest.length > 0 && rest.at(-1)?.lease === undefined) {
      chunks.push(this.#take(transfer, Number.POSITIVE_INFINITY));
    }
    return chunks;
  }

  /** Removes the first bytes of the next part, as far as the budget allows. */
  #take(transfer: Transfer, bytesMax: number): Chunk {
    const part = transfer.rest.pop() as Part;
    const length = Math.min(part.length, bytesMax, transfer.budget);
    const { lease } = part;
    if (length < part.length) {
      transfer.rest.push(Object.assign(part.subarray(length), lease && { lease }));
    }
    transfer.budget -= length;
    this.#waitingBytes -= length;
    return { chunk: part.subarray(0, length), encoding: BUFFER };
  }
}
