// TLS over a connection of the system. Node's own class reads into new memory each time when it is
// laid over an open connection, which doubles what received bytes cost. This one reads into a
// buffer that the caller gives, as sockets without TLS do.

import net from "node:net";
import { type SecureContext, TLSSocket, type TLSSocketOptions } from "node:tls";
import { isBrokenPipe } from "../../sockets/broken_pipe.ts";
import { NOT_TLS, NOT_TLS_ALERT } from "../../sockets/not_tls.ts";
import { readableSlice, slicesOf } from "./slices.ts";

export interface TlsStreamOptions {
  readonly isServer: boolean;
  readonly secureContext: SecureContext;
  /** Whether a server asks its clients for a certificate. */
  readonly requestCert?: boolean;
  /** Whether it refuses those without one. All others are the caller's to judge. */
  readonly rejectUnauthorized?: boolean;
  /** The name of the server that a client wants. */
  readonly servername?: string | undefined;
  readonly onread: {
    readonly buffer: Uint8Array;
    /** Returns whether to go on reading. */
    readonly callback: (length: number) => boolean;
  };
}

/** What TLSSocket has and does not declare. It is the same in all versions of Node since 20. */
export interface Undeclared {
  connecting: boolean;
  secureConnecting: boolean;
  readonly _tlsOptions: { readonly below: unknown };
  readonly _handle: {
    readonly _parent: unknown;
    onerror: (error: Error & { readonly library?: string }) => void;
    verifyError: () => NodeJS.ErrnoException | null;
  } | null;
  setServername(name: string): void;
  _releaseControl(): void;
  _start(): void;
}

type WrapHandle = (wrap: null, handle: unknown, hasActiveWrite: boolean) => unknown;

function lengthOf(slice: readonly Uint8Array[]): number {
  return slice.reduce((sum, { length }) => sum + length, 0);
}

/** What Node calls the encoding of bytes. */
const BUFFER = "buffer" as BufferEncoding;

type Written = (error?: Error | null) => void;

/** Emits "secure" after the handshake, and "error" if it fails. */
export class TlsStream extends TLSSocket {
  readonly #isServer: boolean;
  #waitingBytes = 0;
  #isPipeBroken = false;

  /** `below`: the handle of the connection, which belongs to the stream from now on. */
  constructor(below: unknown, options: TlsStreamOptions) {
    super(undefined as never, { ...options, below } as unknown as TLSSocketOptions);
    this.#isServer = options.isServer;
    this.allowHalfOpen = options.isServer;
    const own = this as unknown as Undeclared;
    own.connecting = false;
    own._releaseControl();
    // TLS 1.2 lets clients ask for one handshake after the other, which costs them nothing.
    this.disableRenegotiation();
    if (options.isServer) return;
    if (options.servername !== undefined) own.setServername(options.servername);
    own._start();
  }

  /** What is being written and has not come to its turn. Node knows only of what comes after it. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Sends a record past this stream, which would encrypt it as data. */
  sendBelow(record: Uint8Array): void {
    const below = (this as unknown as Undeclared)._handle?._parent;
    if (!below) return;
    const options = { handle: below, manualStart: true };
    const socket = new net.Socket(options as unknown as net.SocketConstructorOpts);
    // The other end may be gone. An unhandled error would end the process.
    socket.on("error", () => undefined);
    socket.write(record);
  }

  /** Called once, when the stream ends. */
  override _destroy(error: NodeJS.ErrnoException | null, done: Written): void {
    if (this.#isServer && NOT_TLS.has(error?.code ?? "")) this.sendBelow(NOT_TLS_ALERT);
    super._destroy(error, done);
  }

  /** Called by `write`. */
  override _write(buffer: Uint8Array, _: BufferEncoding, done: Written): void {
    this.#writeSlices(slicesOf([buffer]), done);
  }

  /** Called for all that was written while the stream was corked or busy. */
  override _writev(all: readonly { readonly chunk: Uint8Array }[], done: Written): void {
    this.#writeSlices(slicesOf(all.map(({ chunk }) => chunk)), done);
  }

  #writeSlices(slices: readonly Uint8Array[][], done: Written): void {
    let next = 0;
    for (const slice of slices) this.#waitingBytes += lengthOf(slice);
    const writeNext = (error?: Error | null): void => {
      this.#isPipeBroken ||= this.#isServer && isBrokenPipe(error);
      if (this.#isPipeBroken) {
        this.#waitingBytes = 0;
        return done();
      }
      let slice: readonly Uint8Array[] | undefined = slices[next++];
      if (error || slice === undefined) return done(error);
      this.#waitingBytes -= lengthOf(slice);
      try {
        slice = readableSlice(slice);
      } catch (fault) {
        return done(fault as Error);
      }
      const [first] = slice;
      if (slice.length === 1 && first !== undefined) return super._write(first, BUFFER, writeNext);
      const chunks = slice.map((chunk) => ({ chunk, encoding: BUFFER }));
      super._writev?.(Object.assign(chunks, { allBuffers: true }), writeNext);
    };
    writeNext();
  }

  /** Called by the constructor of TLSSocket, which would make a new connection. */
  _wrapHandle(_: null, __: unknown, hasActiveWrite: boolean): unknown {
    const { _wrapHandle } = TLSSocket.prototype as unknown as { readonly _wrapHandle: WrapHandle };
    const { below } = (this as unknown as Undeclared)._tlsOptions;
    return _wrapHandle.call(this, null, below, hasActiveWrite);
  }
}
