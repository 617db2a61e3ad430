// A network in memory: the simulated driver of the port `Transport`. Bytes take time, arrive in
// pieces and in order; connections can be cut, and whole ways can be severed: then nothing breaks,
// and nothing arrives until they are restored. Clients can stop reading their responses.

import {
  type Address,
  assert,
  addressText,
  type Clock,
  Fault,
  type Listening,
  type Random,
  type Socket,
  type Transport,
  Unreached,
} from "@odradek/base";
import { parseIpAddress } from "@odradek/base/texts/ip_address";
import { type MemorySocket, type SocketObserver, socketPair } from "./memory_sockets.ts";

export interface SimulatedNetworkOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** One way. */
  readonly latencyMsMax?: number;
}

/** Writes that arrive in two pieces. */
const CUT_ONE_IN = 10;

interface Bound {
  readonly owner: string;
  /** Others of the same owner may listen there, too, and each connection is one's of them. */
  readonly isShared: boolean;
  readonly accept: (socket: Socket) => void;
}

interface Link {
  readonly owners: readonly [string, string];
  readonly sockets: readonly [MemorySocket, MemorySocket];
}

interface Held {
  readonly from: string;
  readonly to: string;
  readonly arrive: () => void;
}

/** Whether nothing gets through from one owner to another. */
export type Severed = (from: string, to: string) => boolean;

/** Where a new connection goes instead of its address. */
export interface Redirection {
  readonly address: Address;
  /** Watches the server's socket. */
  readonly observer?: SocketObserver;
}

export class SimulatedNetwork {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #latencyMsMax: number;
  readonly #bound = new Map<string, readonly Bound[]>();
  #links: Link[] = [];
  #isSevered: Severed = () => false;
  #isUnplugged: (owner: string) => boolean = () => false;
  #isUnpluggedRefused = false;
  /** What has been on severed ways when it should have arrived, in order. */
  #held: Held[] = [];
  /** Sockets between two owners, by handle. One stays here if its process dies meanwhile. */
  readonly #handedOver = new Map<number, MemorySocket>();
  #lastHandle = 0;
  #nextPort = 40_000;
  /** Sockets that another part of a process went on with. */
  takenOver = 0;
  /** Paused sockets that have reported the end of their connection. */
  endedEarly = 0;
  /** Called with the server's socket of each new connection, before the server accepts it. */
  onConnection: ((server: string, socket: MemorySocket) => void) | undefined;
  /** Simulates stale DNS records. Open connections are not affected. */
  redirect: ((client: string, address: Address) => Redirection | undefined) | undefined;

  constructor({ clock, random, latencyMsMax = 2 }: SimulatedNetworkOptions) {
    this.#clock = clock;
    this.#random = random;
    this.#latencyMsMax = latencyMsMax;
  }

  /**
   * The network as one process sees it. `owner` is cut off when that process dies. An IP address is
   * what servers see of its connections.
   */
  transport(owner: string): Transport {
    return {
      listen: async (address, accept, { shared: isShared = false } = {}) =>
        this.#listen(address, { owner, accept, isShared }),
      connect: (address, signal) => this.#connect(owner, address, signal),
      takeOver: (handle) => {
        this.takenOver++;
        const socket = this.#handedOver.get(handle as number);
        assert(socket !== undefined, "A socket is taken over once", { handle });
        this.#handedOver.delete(handle as number);
        return socket;
      },
    };
  }

  /** The process is gone: its listeners and connections with it. */
  drop(owner: string): void {
    for (const [key, [first]] of this.#bound) {
      if (first?.owner === owner) this.#bound.delete(key);
    }
    this.cut((owners) => owners.includes(owner));
  }

  /** Ends all connections of which `isCut` holds. */
  cut(isCut: (owners: readonly [string, string]) => boolean): void {
    const cut = this.#links.filter((link) => isCut(link.owners));
    this.#links = this.#links.filter((link) => !cut.includes(link));
    const cause = new Fault("network", "The connection was cut");
    for (const { sockets } of cut) {
      for (const socket of sockets) socket.destroy(cause);
    }
  }

  /**
   * The clients of the chosen connections stop reading, so their servers' writes stay pending. The
   * returned function ends that, and returns the number of writes that had to wait.
   */
  block(isBlocked: (owners: readonly [client: string, server: string]) => boolean): () => number {
    const servers = this.#links
      .filter((link) => isBlocked(link.owners))
      .map(({ sockets }) => sockets[1]);
    for (const socket of servers) socket.block();
    return () => servers.reduce((writes, socket) => writes + socket.unblock(), 0);
  }

  /** The clients of the chosen connections abort them. Their servers learn of it by the network. */
  reset(isReset: (owners: readonly [client: string, server: string]) => boolean): void {
    const cause = new Fault("network", "The connection was reset");
    for (const { owners, sockets } of this.#links) if (isReset(owners)) sockets[0].destroy(cause);
  }

  /** Takes the place of what was severed before; what may pass by that, arrives now. */
  sever(isSevered: Severed): void {
    this.#isSevered = isSevered;
    const held = this.#held;
    this.#held = [];
    for (const one of held) this.#pass(one);
  }

  /**
   * Cuts their connections, and fails new ones until the next call: as unreachable, or with
   * `isRefused` like a firewall that responds with a reset.
   */
  unplug(isUnplugged: (owner: string) => boolean, { isRefused = false } = {}): void {
    this.#isUnpluggedRefused = isRefused;
    this.#isUnplugged = isUnplugged;
    this.cut((owners) => owners.some(isUnplugged));
  }

  #pass(one: Held): void {
    if (this.#isSevered(one.from, one.to)) this.#held.push(one);
    else one.arrive();
  }

  #listen(asked: Address, bound: Bound): Listening {
    const address = asked.port === 0 ? { ...asked, port: this.#nextPort++ } : asked;
    const key = addressText(address);
    const others = this.#bound.get(key) ?? [];
    const isFree = others.every(
      (other) => other.isShared && bound.isShared && other.owner === bound.owner,
    );
    if (!isFree) throw new Fault("in use", `Cannot listen on ${key}: the port is in use`);
    this.#bound.set(key, [...others, bound]);
    return {
      address,
      close: async () => {
        const left = this.#bound.get(key)?.filter((one) => one !== bound) ?? [];
        if (left.length > 0) this.#bound.set(key, left);
        else this.#bound.delete(key);
      },
    };
  }

  async #connect(owner: string, named: Address, signal?: AbortSignal): Promise<Socket> {
    const { address = named, observer } = this.redirect?.(owner, named) ?? {};
    await new Promise<void>((resolve) => this.#clock.schedule(this.#latency(), resolve));
    const asked = this.#listening(address);
    if (this.#isUnplugged(owner) || this.#isUnplugged(asked.owner)) {
      if (this.#isUnpluggedRefused) throw new Unreached(address, "refused");
      throw new Unreached(address, "other", { text: "unreachable" });
    }
    if (this.#isSevered(owner, asked.owner) || this.#isSevered(asked.owner, owner)) {
      await this.#reached({ owner, to: asked.owner, address }, signal);
    }
    // Whoever listens there by now: another process, maybe, or nobody.
    const { owner: to, accept } = this.#listening(address);
    const host = parseIpAddress(owner) === undefined ? "10.0.0.1" : owner;
    const from = { host, port: this.#nextPort++ };
    const [near, far] = socketPair({
      addresses: [from, address],
      deliver: [this.#inOrder(owner, to), this.#inOrder(to, owner)],
      cutAt: (length) => this.#random.below(CUT_ONE_IN) > 0 ? length : this.#random.below(length),
      endedEarly: () => void this.endedEarly++,
    });
    this.#links = this.#links.filter(({ sockets }) => !sockets.every((socket) => socket.isEnded));
    this.#links.push({ owners: [owner, to], sockets: [near, far] });
    far.observer = observer;
    far.onHandOver = (socket) => {
      this.#handedOver.set(++this.#lastHandle, socket);
      return this.#lastHandle;
    };
    this.onConnection?.(to, far);
    accept(far);
    return near;
  }

  #listening(address: Address): Bound {
    const all = this.#bound.get(addressText(address)) ?? [];
    const bound = all.length > 1 ? all[this.#random.below(all.length)] : all[0];
    if (bound !== undefined) return bound;
    throw new Unreached(address, "refused");
  }

  /** Nobody answers: as long as the way is severed, or until it is given up. */
  #reached(
    { owner, to, address }: { owner: string; to: string; address: Address },
    signal: AbortSignal | undefined,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const cancel = (): void =>
        reject(new Fault("network", `Connecting to ${addressText(address)} was given up`));
      if (signal?.aborted) return cancel();
      signal?.addEventListener("abort", cancel, { once: true });
      const back = { from: to, to: owner, arrive: resolve };
      this.#pass({ from: owner, to, arrive: () => this.#pass(back) });
    });
  }

  /** Each arrival later than the one before it. */
  #inOrder(from: string, to: string): (arrive: () => void) => void {
    let lastMs = 0;
    return (arrive) => {
      const now = this.#clock.monotonic();
      lastMs = Math.max(lastMs, now + this.#latency());
      this.#clock.schedule(lastMs - now, () => this.#pass({ from, to, arrive }));
    };
  }

  #latency(): number {
    return this.#random.below(
      Math.max(1, Math.floor(this.#latencyMsMax * 1000)),
    ) / 1000;
  }
}
