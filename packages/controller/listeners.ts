// The listeners of a node's replica of the quorum, under bounds of their own: what clients take of
// a broker in the same process leaves its controller as much as before. The other threads of the
// process reach it past all bounds.

import type { Clock, Files, Random, Socket, Transport } from "@odradek/base";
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
  type Dispatch,
  Listener,
  type ListenerTls,
  type Logger,
  NodeBounds,
  type OfferedLogins,
  type ScramUsers,
  ThreadBounds,
  type ThreadTls,
} from "@odradek/network";
import type { ControllerPlace } from "./configured_parts.ts";

export interface ControllerListenersOptions {
  readonly node: NodeConfig;
  /** The newest. */
  readonly config: () => ResolvedConfig;
  readonly tls: ThreadTls<ResolvedConfig>;
  /** Answers requests from the network. `localDispatch` answers those of this process. */
  readonly dispatch: Dispatch;
  readonly localDispatch: Dispatch;
  /** Absent: there is no bound on what all connections use together. */
  readonly bounds?: NodeBounds | undefined;
  readonly transport: Transport;
  readonly lookup?: Lookup | undefined;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly gss?: LoadGss | undefined;
  readonly logger: Logger;
  /** Those who may log in by SCRAM. */
  readonly scramUsers: ScramUsers;
}

export class ControllerListeners {
  readonly #options: ControllerListenersOptions;
  readonly #limits: ConnectionLimitsReader;
  readonly #bounds: ThreadBounds;
  readonly #admission: Admission;
  readonly #local: Listener;
  readonly #all: Listener[] = [];
  readonly #closing = new AbortController();

  constructor(options: ControllerListenersOptions) {
    this.#options = options;
    const { node, config, bounds = NodeBounds.of(), lookup, clock, logger } = options;
    const warn = (message: string, err: unknown): void => logger.warn({ err }, message);
    this.#limits = new ConnectionLimitsReader({ config, lookup, warn });
    this.#bounds = new ThreadBounds(clock, logger, bounds);
    this.#admission = new Admission({
      bounds: this.#bounds,
      clock,
      limits: (listener) => this.#limits.of(listener),
      waitingMax: node.config.value("socket.listen.backlog.size"),
      threads: 1,
    });
    this.#local = new Listener({
      ...this.#common({ name: "local", securityProtocol: "PLAINTEXT" }),
      dispatch: options.localDispatch,
    });
  }

  /** Takes connections from now on. Fault "in use", or "configuration" for an unknown host. */
  async open(places: readonly ControllerPlace[]): Promise<void> {
    const { transport, dispatch, node: { config } } = this.#options;
    await this.#limits.start();
    const backlog = listenBacklog(config);
    for (const [index, place] of places.entries()) {
      const shared = { bounds: this.#bounds, admission: this.#admission, index, isInternal: false };
      const [tls, login] = [await this.#readTls(place), await this.#login(place)];
      const listener = new Listener({ ...this.#common(place), tls, login, dispatch, shared });
      await listener.listen(transport, place.address, { backlog });
      this.#all.push(listener);
    }
  }

  /** A connection from another thread of this process. */
  accept(socket: Socket): void {
    this.#local.accept(socket);
  }

  /** Takes no more connections, and answers what was asked. */
  async close(): Promise<void> {
    this.#closing.abort();
    for (const listener of this.#all) await listener.close();
  }

  destroy(): void {
    this.#closing.abort();
    for (const listener of [this.#local, ...this.#all]) listener.destroy();
  }

  async #readTls(place: ControllerPlace): Promise<ListenerTls | undefined> {
    const { node, tls } = this.#options;
    const read = readListenerTls(node.config, place);
    return read && (await tls.listener(place.name, read.mapping));
  }

  async #login(place: ControllerPlace): Promise<OfferedLogins | undefined> {
    const { node: { loginSources, listeners }, config, logger, dispatch } = this.#options;
    const logins = readUsableLogins({ ...loginSources, config: config() }, place);
    if (logins === undefined) return undefined;
    for (const error of logins.errors) {
      logger.error(error);
      dispatch.counters.disabledMechanism();
    }
    const { offeredLogins } = await import("@odradek/network/security/sasl/server/offered_logins");
    const listenerIndex = listeners.findIndex(({ name }) => name === place.name);
    const ports = { counters: dispatch.counters, listenerIndex, signal: this.#closing.signal };
    const sources = { ...loginSources, newest: config };
    const plainUsers = followPlainUsers(sources, place.name, (line) => logger.error(line));
    return await offeredLogins({ ...this.#options, ...logins, ...ports, plainUsers });
  }

  #common({ name, securityProtocol }: Pick<ControllerPlace, "name" | "securityProtocol">) {
    const { node: { config }, clock, logger } = this.#options;
    const idleMsMax = silenceMsMax(config);
    return { name, securityProtocol, limits: requestLimits(config), idleMsMax, clock, logger };
  }
}
