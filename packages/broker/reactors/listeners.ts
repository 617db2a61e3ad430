// The listeners of one reactor, under the bounds that it shares with the others.

import type { Address, Clock, Files, Random, Transport } from "@odradek/base";
import type { LoadGss } from "@odradek/base/gss";
import {
  ConnectionLimitsReader,
  listenBacklog,
  type Lookup,
  type NodeConfig,
  readListenerTls,
  readUsableLogins,
  followPlainUsers,
  requestLimits,
  silenceMsMax,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";
import {
  Admission,
  type ClientQuotas,
  type Dispatch,
  Listener,
  type ListenerTls,
  type Logger,
  type OfferedLogins,
  type MovedConnection,
  type Relocation,
  type ScramUsers,
  type ThreadBounds,
  type ThreadTls,
} from "@odradek/network";
import type { ClientTotals } from "@odradek/network/counters/client_usage";

/** A listener of the broker, with the port to bind. */
export interface ListenerPlace {
  readonly name: string;
  readonly securityProtocol: string;
  readonly address: Address;
  /** Whether other reactors listen on the same port. */
  readonly shared: boolean;
}

export interface ListenersOptions {
  readonly node: NodeConfig;
  /** The newest. */
  readonly config: () => ResolvedConfig;
  readonly tls: ThreadTls<ResolvedConfig>;
  readonly dispatch: Dispatch;
  readonly bounds: ThreadBounds;
  readonly transport: Transport;
  readonly lookup?: Lookup | undefined;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly gss?: LoadGss | undefined;
  readonly logger: Logger;
  /** Those who may log in by SCRAM. */
  readonly scramUsers: ScramUsers;
  /** How many reactors listen. */
  readonly reactors: () => number;
  readonly relocation: Relocation | undefined;
  readonly quotas: ClientQuotas;
}

export class Listeners {
  readonly #options: ListenersOptions;
  readonly #admission: Admission;
  readonly #limits: ConnectionLimitsReader;
  readonly #opened = Promise.withResolvers<void>();
  readonly #closing = new AbortController();
  /** By listener. Kept across attempts to open it, since they refresh keys until `close`. */
  readonly #logins: (OfferedLogins | undefined)[] = [];
  #all: Listener[] = [];

  constructor(options: ListenersOptions) {
    this.#options = options;
    const { bounds, clock, config, node, reactors, logger, lookup, quotas } = options;
    const warn = (message: string, err: unknown): void => logger.warn({ err }, message);
    const limits = new ConnectionLimitsReader({ config, lookup, warn });
    this.#limits = limits;
    this.#admission = new Admission({
      bounds,
      clock,
      limits: (listener) => limits.of(listener),
      waitingMax: node.config.value("socket.listen.backlog.size"),
      get threads() {
        return reactors();
      },
      quotas,
    });
  }

  /** Throws Fault "in use" or "configuration". The next call opens the remaining listeners. */
  async open(places: readonly ListenerPlace[], startup: ResolvedConfig): Promise<void> {
    await this.#limits.start();
    const { transport, node: { config } } = this.#options;
    const isOne = places.length === 1;
    // Unusable TLS material fails the start before any port is open.
    const tlsByPlace = await Promise.all(places.map((place) => this.#readTls(place)));
    await this.#options.tls.loadAll();
    for (const [index, place] of places.entries()) {
      if (index < this.#all.length) continue;
      const { address, shared } = place;
      const tls = tlsByPlace[index];
      const login = (this.#logins[index] ??= await this.#login(place, startup));
      const listener = this.#listener(place, { index, isOne, tls, login });
      await listener.listen(transport, address, { shared, backlog: listenBacklog(config) });
      this.#all.push(listener);
    }
    this.#opened.resolve();
  }

  /** Goes on with a connection of another reactor, which may have opened its listeners before. */
  async take(connection: MovedConnection): Promise<void> {
    await this.#opened.promise;
    const socket = this.#options.transport.takeOver?.(connection.handle);
    const listener = this.#all[connection.listener];
    if (listener === undefined) socket?.destroy();
    else if (socket !== undefined) listener.resume(socket, connection);
  }

  closeRemovedUsers(): void {
    for (const listener of this.#all) listener.closeRemovedUsers();
  }

  async clientTotals(): Promise<ClientTotals[]> {
    return (await Promise.all(this.#all.map((listener) => listener.clientTotals()))).flat();
  }

  /** Takes no more connections, and answers what was asked. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#all.map((listener) => listener.close()));
  }

  destroy(): void {
    this.#closing.abort();
    for (const listener of this.#all) listener.destroy();
    this.#all = [];
  }

  async #readTls(place: ListenerPlace): Promise<ListenerTls | undefined> {
    const { node, tls } = this.#options;
    const read = readListenerTls(node.config, place);
    return read && (await tls.listener(place.name, read.mapping));
  }

  async #login(place: ListenerPlace, config: ResolvedConfig): Promise<OfferedLogins | undefined> {
    const { node, ...options } = this.#options;
    const logins = readUsableLogins({ ...node.loginSources, config }, place);
    if (logins === undefined) return undefined;
    for (const error of logins.errors) {
      options.logger.error(error);
      options.dispatch.counters.disabledMechanism();
    }
    const { offeredLogins } = await import("@odradek/network/security/sasl/server/offered_logins");
    const { counters } = options.dispatch;
    const listenerIndex = node.listeners.findIndex(({ name }) => name === place.name);
    const { signal } = this.#closing;
    const sources = { ...node.loginSources, newest: options.config };
    const plainUsers = followPlainUsers(sources, place.name, (line) => options.logger.error(line));
    const parts = { counters, listenerIndex, signal, plainUsers };
    return await offeredLogins({ ...options, ...logins, ...parts });
  }

  #listener(
    { name, securityProtocol }: ListenerPlace,
    { index, isOne, ...security }: {
      readonly index: number;
      readonly isOne: boolean;
      readonly tls: ListenerTls | undefined;
      readonly login: OfferedLogins | undefined;
    },
  ): Listener {
    const { node, dispatch, bounds, clock, logger, relocation } = this.#options;
    const { config, interBrokerListener } = node;
    return new Listener({
      name,
      securityProtocol,
      ...security,
      dispatch,
      limits: requestLimits(config),
      idleMsMax: silenceMsMax(config),
      clock,
      logger,
      shared: {
        bounds,
        admission: this.#admission,
        index,
        // As Kafka's: a listener for clients as well is none of the nodes' own.
        isInternal: !isOne && name === interBrokerListener,
        relocation,
      },
    });
  }
}
