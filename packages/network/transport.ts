// TCP as the port `Transport`.

import { lookup } from "node:dns/promises";
import net from "node:net";
import {
  type Address,
  addressText,
  assert,
  Fault,
  type Listening,
  type ListenOptions,
  type Socket,
  type SocketHandle,
  type Transport,
  Unreached,
  type UnreachedCause,
} from "@odradek/base";
import { AcceptPacer } from "./sockets/accept_pacer.ts";
import {
  adopt,
  adoptAccepted,
  type Duplicate,
  HAS_HANDLES,
  type SocketCalls,
  TcpSocket,
} from "./sockets/tcp_socket.ts";
import { TlsSocket } from "./sockets/tls_socket.ts";

const READ_BUFFER_BYTES = 256 * 1024;
/**
 * After so long without a byte the system asks whether the other side is there. Load balancers and
 * firewalls forget idle connections without a word.
 */
const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 60_000 } as const;
/** What the system takes for a client that does not read. Less makes fetches of 1 MB dearer. */
const UNSENT_BYTES = 512 * 1024;
const SCARCE_UNSENT_BYTES = 128 * 1024;
export type { Duplicate };

/** Sets how many unsent bytes the kernel buffers for a socket. */
export type LimitUnsent = (listenerFd: number, bytes: number) => void;

/**
 * One per thread. Without `limitUnsent`, the kernel's defaults apply. Without
 * `duplicate`, connections stay on the thread that accepted them.
 */
export function tcpTransport(
  limitUnsent?: LimitUnsent,
  duplicate?: Duplicate,
): Transport {
  return nativeTransport({ limitUnsent, duplicate });
}

export interface NativeCalls extends SocketCalls {
  readonly limitUnsent?: LimitUnsent | undefined;
}

/** Like `tcpTransport`. With `tls`, TLS connections can move between threads too. */
export function nativeTransport({ limitUnsent, ...calls }: NativeCalls): Transport {
  // Not a Buffer: `slice` of one is no copy, and what is kept of a read must be one.
  const buffer = new Uint8Array(READ_BUFFER_BYTES);
  return {
    listen: (address, accept, options) =>
      listen({ address, accept, options, buffer, limitUnsent, calls }),
    connect: (address, signal) =>
      connect(address, new TcpSocket(buffer, { tls: calls.tls }), signal),
    ...(calls.duplicate && { takeOver: (handle) => takeOver(handle, buffer, calls) }),
  };
}

function takeOver(handle: SocketHandle, buffer: Uint8Array, calls: SocketCalls): Socket {
  if (typeof handle === "number") return adopt({ fd: handle }, buffer, calls);
  const engines = calls.tls?.();
  assert(engines !== undefined, "All threads have TLS engines if one has");
  const socket = new TlsSocket(adopt({ fd: handle.fd }, buffer, calls), engines.attach(handle.tls));
  socket.certificateIds = handle.certificateIds;
  return socket;
}

/** Wraps a connection that an application has opened itself. */
export function adoptStream(stream: net.Socket, remote: Address): Socket {
  const listeners = stream.listeners("error") as ((error: Error) => void)[];
  const adopted = new TcpSocket(undefined).attach(stream, remote);
  // Those of the program go on hearing.
  for (const listener of listeners) stream.on("error", listener);
  return adopted;
}

/** Resolves a host to its first address, preferring IPv4 as Java does. Rejects if it has none. */
export async function lookupAddress(host: string): Promise<string> {
  return (await lookup(host, { order: "ipv4first" })).address;
}

interface ListenRequest {
  readonly address: Address;
  readonly accept: (socket: Socket) => void;
  readonly options: ListenOptions | undefined;
  readonly buffer: Uint8Array;
  readonly limitUnsent: LimitUnsent | undefined;
  readonly calls: SocketCalls;
}

async function listen(request: ListenRequest): Promise<Listening> {
  const { address, accept, options, buffer, limitUnsent, calls } = request;
  const server = net.createServer({ pauseOnConnect: true, noDelay: true });
  const serve = (socket: TcpSocket): void => {
    accept(socket);
    if (calls.acceptPending !== undefined) socket.readFirst();
  };
  const acceptOne = (): boolean => {
    const fd = server.listening ? calls.acceptPending?.(descriptorOf(server)) : undefined;
    if (fd !== undefined) serve(adopt({ fd }, buffer, calls));
    return fd !== undefined;
  };
  const pacer = calls.acceptPending && new AcceptPacer();
  server.on("connection", (accepted) => {
    serve(adoptAccepted(accepted, buffer, calls));
    pacer?.acceptMore(acceptOne);
  });
  try {
    const bound = await listenOn(server, address, options);
    limitUnsent?.(descriptorOf(server), calls.isMemoryScarce ? SCARCE_UNSENT_BYTES : UNSENT_BYTES);
    return {
      address: bound,
      close: () => new Promise((done) => server.close(() => done())),
    };
  } catch (error) {
    throw listenFault(address, error as Error, options);
  }
}

function descriptorOf(server: net.Server): number {
  return (server as unknown as { readonly _handle: { readonly fd: number } })._handle.fd;
}

export interface BindOptions extends ListenOptions {
  /** Node's own, if it has one; null: as if it had none. */
  readonly BoundSocket?: typeof net.BoundSocket | null;
}

/**
 * Returns the address with the bound port. Without a host it listens on all interfaces, IPv6
 * included. Rejects with the error of the OS.
 */
export function listenOn(
  server: net.Server,
  { host, port }: Address,
  options: BindOptions = {},
): Promise<Address> {
  const { shared: reusePort = false, backlog = 511, BoundSocket = net.BoundSocket } = options;
  return new Promise((resolve, reject) => {
    // For good: later it is a connection that could not be taken, and there will be others.
    server.on("error", reject);
    server.once("listening", () => {
      resolve({ host, port: (server.address() as net.AddressInfo).port });
    });
    // Another host Node looks for, and whether it is one of IPv6: each thread of a start would
    // compile a large pattern for that. The shorter way is there since Node 26.4.
    if (net.isIPv4(host) && BoundSocket) {
      server.listen(new BoundSocket({ host, port, reusePort }), backlog);
    } else {
      server.listen({ ...(host !== "" && { host }), port, backlog, exclusive: true, reusePort });
    }
  });
}

function listenFault(
  address: Address,
  error: NodeJS.ErrnoException,
  { shared = false }: ListenOptions = {},
): Fault {
  const where = addressText(address);
  if (error.code === "EADDRINUSE") {
    return new Fault("in use", `Cannot listen on ${where}: the port is in use`, { cause: error });
  }
  if (error.code === "EADDRNOTAVAIL" || error.code === "ENOTFOUND") {
    const message = `Cannot listen on ${where}: this machine has no such address`;
    return new Fault("configuration", message, { cause: error });
  }
  const why = error.code === "EACCES" ? "permission denied" : error.code ?? error.message;
  const remedy = shared ? " (if SO_REUSEPORT is unavailable, set odradek.reactors=1)" : "";
  const message = `Cannot listen on ${where}: ${why}${remedy}`;
  return new Fault("configuration", message, { cause: error });
}

/** Why a connection is not made, by the system's codes. */
const REASONS: Readonly<Record<string, UnreachedCause>> = {
  ECONNREFUSED: "refused",
  ENOTFOUND: "no such host",
};

function connect(address: Address, made: TcpSocket, signal?: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const socket = socketTo(address, made.onread);
    if (socket instanceof Fault) return reject(socket);
    const stop = (): void => {
      socket.destroy();
      reject(new Fault("network", `Connecting to ${addressText(address)} was aborted`));
    };
    // The signal may be that of a node's whole life: whoever is away is tried again and again.
    const settled = (): void => signal?.removeEventListener("abort", stop);
    signal?.addEventListener("abort", stop, { once: true });
    socket.once("error", (error) => {
      settled();
      reject(connectFault(address, error));
    });
    socket.once("connect", () => {
      settled();
      resolve(made.attach(socket, address));
    });
  });
}

/** Node throws at once where an address cannot be one: others may have told us of it. */
function socketTo(address: Address, onread: TcpSocket["onread"]): net.Socket | Fault {
  try {
    const options = { ...address, noDelay: true, ...KEEP_ALIVE };
    return net.connect({ ...options, ...(HAS_HANDLES && { onread }) });
  } catch (error) {
    return connectFault(address, error as Error);
  }
}

function connectFault(address: Address, error: NodeJS.ErrnoException): Unreached {
  const isNone = error instanceof TypeError || error instanceof RangeError;
  const why = REASONS[error.code ?? ""];
  const text = isNone ? error.message : why ?? error.code ?? error.message;
  return new Unreached(address, why ?? "other", { text, cause: error });
}
