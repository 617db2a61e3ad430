// The port of connections: sockets between nodes and clients, message ports between the threads of
// a node, and simulated ones. They carry bytes; the network package makes frames of them.

import { Fault } from "./fault.ts";
import type { Lease } from "./files.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** `host:port`, with brackets around an IPv6 host. */
export function addressText({ host, port }: Address): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The owner of a socket, which handles its input. */
export interface Receiver {
  /** Whether its large writes do not take turns with those of other sockets. */
  readonly isUrgent?: boolean;
  /** Handles input. `bytes` are valid during this call only, since their buffer is reused. */
  received(bytes: Uint8Array): void;
  /**
   * How many bytes an accepted socket may add to a read that has filled its small first buffer.
   * Absent: any number.
   */
  extraReadBytes?(): number;
  /** Everything that `write` had to hold back has been sent. */
  drained(): void;
  /**
   * Called once when the peer has closed or reset the connection, after the last `received`, even
   * while paused. The socket then stays open until its owner closes it, and discards writes that
   * cannot be delivered. If this method is absent, the socket ends at once.
   */
  inputEnded?(): void;
  /** Called once, after the last `received`. `cause`: why it broke; undefined: a regular end. */
  ended(cause: Error | undefined): void;
}

/** One connection, of any transport. */
export interface Socket {
  readonly local: Address;
  readonly remote: Address;
  /** The peer's certificate in DER. Absent if it sent none, or the connection has no TLS. */
  readonly certificate?: Uint8Array | undefined;
  /** The peer's certificate and its CAs, as CRLs identify them. Set only if CRLs are in use. */
  certificateIds?: readonly string[] | undefined;
  /** False once the connection has ended or moved. Absent if the transport has no TLS. */
  readonly isOpen?: boolean;
  /** Starts to hand all input to `receiver`. Can be called once. */
  receive(receiver: Receiver): void;
  /**
   * Sends the parts in order. They must not change until they are sent. `leases` are released when
   * they are sent or the socket ends. Returns false if the peer is slow: then wait for `drained`.
   */
  write(parts: readonly Uint8Array[], leases?: readonly Lease[]): boolean;
  /** Bytes that are written and not yet taken by the peer or the kernel. */
  readonly pendingBytes: number;
  /** Whether the pending bytes wait for this thread, and not for the peer. */
  readonly awaitsTurn?: boolean;
  /** Whether the socket still refers to written parts. Absent: it may. */
  readonly holdsParts?: boolean;
  /** Stops input until `resume`. */
  pause(): void;
  resume(): void;
  /** Sends all pending bytes, then ends the connection. */
  close(): void;
  /** Ends the connection at once. */
  destroy(cause?: Error): void;
  /**
   * Detaches the connection without closing it, and returns the handle that `Transport.takeOver`
   * needs, in any thread. The receiver gets no further calls. The socket must be paused and have no
   * pending bytes. Returns undefined, with no effect, if it cannot be detached. Absent if the
   * transport does not support this.
   */
  handOver?(): SocketHandle | undefined;
}

/** A detached connection: its descriptor, and with TLS also the handle of its engine. */
export type SocketHandle =
  | number
  | ({ readonly fd: number; readonly tls: bigint } & Pick<Socket, "certificateIds">);

export interface Listening {
  /** The bound address: its port is the actual one, if port 0 was requested. */
  readonly address: Address;
  /** Stops listening. Sockets in the accept queue are still accepted, and open ones stay open. */
  close(): Promise<void>;
}

export interface ListenOptions {
  /** Lets several threads listen on the address; the kernel spreads connections over them. */
  readonly shared?: boolean;
  /** Length of the accept queue. */
  readonly backlog?: number;
}

export interface Transport {
  /**
   * Accepts connections, whose input waits for `Socket.receive`. Throws Fault "in use" if the
   * address is taken.
   */
  listen(
    address: Address,
    accept: (socket: Socket) => void,
    options?: ListenOptions,
  ): Promise<Listening>;
  /**
   * Connects, and resolves the host's name anew each time. Throws Unreached if the connection is
   * refused or the host unknown, and Fault "network" if the signal aborts first.
   */
  connect(address: Address, signal?: AbortSignal): Promise<Socket>;
  /** Resumes a connection that a socket has handed over. Call it once per handle. */
  takeOver?(handle: SocketHandle): Socket;
}

/**
 * `refused`: nothing listens on the port. `no such host`: the name does not resolve. `no answer`:
 * the attempt timed out.
 */
export type UnreachedCause = "refused" | "no such host" | "no answer" | "other";

/** A failed attempt to connect: a Fault of kind "network". */
export class Unreached extends Fault {
  readonly address: Address;
  readonly why: UnreachedCause;

  constructor(address: Address, why: UnreachedCause, { text = why, cause }: UnreachedDetails = {}) {
    super("network", `Cannot connect to ${addressText(address)}: ${text}`, { cause });
    this.address = address;
    this.why = why;
  }
}

export interface UnreachedDetails {
  /** The error message of the OS. Default: `why`. */
  readonly text?: string;
  readonly cause?: unknown;
}

/** Platforms that distribute a port's connections over all sockets that listen on it. */
export const SHARING_PORTS: ReadonlySet<string> = new Set(["linux", "freebsd", "sunos", "aix"]);
