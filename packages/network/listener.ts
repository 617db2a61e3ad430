// A listener accepts sockets within the limits of the node, and makes connections of them. It
// closes those whose clients are idle, or have stopped sending a request or reading responses.

import {
  type Address,
  assert,
  type Clock,
  type Listening,
  type ListenOptions,
  reason,
  type Socket,
  type Timer,
  type Transport,
} from "@odradek/base";
import { REVOKED_CODE, type TlsError } from "@odradek/base/tls_engine";
import { auditAuthentication } from "./audit/event.ts";
import type { Admission, Entrance } from "./bounds/admission.ts";
import { RareLines } from "./bounds/rare_lines.ts";
import { sweepBlocking, sweepSilent } from "./bounds/sweep.ts";
import { ThreadBounds } from "./bounds/thread_bounds.ts";
import { type ConnectionLimits, DEFAULT_LIMITS } from "./bounds/connection_limits.ts";
import type { Logger } from "./logging.ts";
import { Connection } from "./connection.ts";
import { ANONYMOUS, type ConnectionFacts, type Principal } from "./context.ts";
import { type ClientTotals, ClientUsage } from "./counters/client_usage.ts";
import type { LoginResult } from "./counters/thread_counters.ts";
import type { Dispatch } from "./dispatch.ts";
import type { SpareBuffers } from "./frames.ts";
import { SPARE_SHARE } from "./memory/pools.ts";
import { withListenerRemedy } from "./sockets/listen_failure.ts";
import { Affinity } from "./moving/affinity.ts";
import type { MovedConnection, MovingState, Relocation } from "./moving/relocation.ts";
import {
  type LoginAttempt,
  LoginState,
  type MovedLogin,
  type OfferedLogins,
} from "./security/login_state.ts";
import { Handshakes } from "./security/tls/handshakes.ts";
import type { ListenerTls } from "./security/tls/listener_tls.ts";

export interface ListenerOptions {
  /** The name in `listeners`, such as PLAINTEXT or CONTROLLER. */
  readonly name: string;
  readonly securityProtocol: string;
  /** How clients authenticate. Absent: they do not, and have the principal ANONYMOUS. */
  readonly login?: OfferedLogins | undefined;
  readonly dispatch: Dispatch;
  /** The principal of internal connections. Default: ANONYMOUS. */
  readonly principal?: Principal;
  /** Limits of each connection. Default: those of the configuration keys. */
  readonly limits: Partial<ConnectionLimits> & Pick<ConnectionLimits, "requestBytesMax">;
  /** `connections.max.idle.ms`. A connection that waits for a response is not idle. */
  readonly idleMsMax: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Absent: nothing is encrypted. */
  readonly tls?: ListenerTls | undefined;
  /** The limits that all threads of the node share. Absent: all connections are accepted. */
  readonly shared?: ListenerShare;
}

export interface ListenerShare {
  readonly bounds: ThreadBounds;
  readonly admission: Admission;
  /** The number of the listener in this node, from 0. */
  readonly index: number;
  /** Whether only other nodes connect to the listener. */
  readonly isInternal: boolean;
  /** Takes connections to other threads. Absent: they stay. */
  readonly relocation?: Relocation | undefined;
}

const CHECK_MS = 1000;
const LOGGED_LENGTH_MAX = 500;
/** Time between two searches for idle and stalled connections. */
const SILENCE_CHECK_MS = 10_000;

export class Listener implements Entrance {
  readonly #options: ListenerOptions;
  readonly #connections = new Set<Connection>();
  readonly #usage = new ClientUsage();
  readonly #spares: SpareBuffers;
  readonly #limits: ConnectionLimits;
  readonly #bounds: ThreadBounds;
  readonly #handshakes: Handshakes | undefined;
  readonly #lines: RareLines;
  #listening: Listening | undefined;
  #check: Timer | undefined;
  #isClosed = false;
  #accepted = 0;

  constructor(options: ListenerOptions) {
    this.#options = options;
    const { name, securityProtocol, limits, clock, logger, shared, tls, login } = options;
    // Without them it would be open to everybody.
    const hasTls = tls !== undefined || !securityProtocol.endsWith("SSL");
    const hasLogin = login !== undefined || !securityProtocol.startsWith("SASL_");
    const state = { name, securityProtocol };
    assert(hasTls && hasLogin, "A listener has what its protocol needs", state);
    this.#limits = { ...DEFAULT_LIMITS, ...limits };
    this.#bounds = shared?.bounds ?? new ThreadBounds(clock, logger);
    const spareBytes = this.#bounds.node.memory.requestBytesMax * SPARE_SHARE;
    this.#spares = this.#bounds.spares(spareBytes / (shared?.relocation?.threads ?? 1));
    this.#lines = new RareLines(clock, logger);
    this.#handshakes = tls && new Handshakes({
      tls,
      clock,
      done: (socket, principal) => this.#certified(socket, principal),
      failed: (socket, cause) => this.#turnedAway(socket, cause),
    });
    shared?.admission.add(this);
  }

  get name(): string {
    return this.#options.name;
  }

  get index(): number {
    return this.#options.shared?.index ?? 0;
  }

  get isInternal(): boolean {
    return this.#options.shared?.isInternal ?? true;
  }

  clientTotals(): Promise<ClientTotals[]> {
    return this.#usage.read(this.#connections, this.#options.clock);
  }

  /** Starts to listen, and returns the bound address. Throws Fault "in use" if it is taken. */
  async listen(
    transport: Transport,
    address: Address,
    options: ListenOptions = {},
  ): Promise<Address> {
    this.#listening = await transport
      .listen(address, (socket) => this.accept(socket), options)
      .catch((error: unknown): never => {
        throw withListenerRemedy(error, this.#options.name);
      });
    return this.#listening.address;
  }

  /** Takes a socket, from the listener's address or from elsewhere, if the limits allow it. */
  accept(socket: Socket): void {
    const { shared } = this.#options;
    if (shared === undefined) this.admit(socket);
    else shared.admission.ask(this, socket);
  }

  admit(socket: Socket): void {
    if (this.#handshakes === undefined) this.#open(socket, this.#options.principal ?? ANONYMOUS);
    else this.#handshakes.begin(socket);
  }

  #open(socket: Socket, certified: Principal): void {
    const { name, securityProtocol, login, dispatch, shared } = this.#options;
    // Those of other threads have the ids between.
    const { thread = 0, threads = 1 } = shared?.relocation ?? {};
    this.#add(socket, {
      id: this.#accepted++ * threads + thread + 1,
      listener: name,
      securityProtocol,
      clientAddress: socket.remote.host,
      clientPort: socket.remote.port,
      localHost: socket.local.host,
      // Who has to log in is nobody before, whatever the certificate says.
      principal: login === undefined ? certified : ANONYMOUS,
      software: undefined,
      ...(login !== undefined && { login: this.#login(login, socket) }),
    });
    if (shared !== undefined) dispatch.counters.opened(shared.index);
  }

  #login(offered: OfferedLogins, { remote }: Socket, before?: MovedLogin): LoginState {
    const { name, dispatch: { counters } } = this.#options;
    return new LoginState(offered, {
      before,
      ended: (result, why, attempt) => {
        counters.loggedIn(this.index, result);
        this.#audit(remote, result, attempt);
        if (why === "") return;
        // The client controls part of this text, so its length is limited.
        const shown = why.slice(0, LOGGED_LENGTH_MAX);
        const text = `Connection from ${remote.host} on ${name}: ${result}: ${shown}`;
        this.#lines.write(result, { level: "info", fields: { client: remote.host }, text });
      },
    });
  }

  #audit({ host }: Pick<Address, "host">, result: LoginResult, attempt: LoginAttempt): void {
    const { name: listener, logger } = this.#options;
    const error = result.startsWith("successful") ? undefined : result;
    auditAuthentication(logger.audit, { ...attempt, listener, clientAddress: host, error });
  }

  #certified(socket: Socket, principal: Principal): void {
    const { login, dispatch } = this.#options;
    if (login === undefined) {
      const result = "successful authentication";
      dispatch.counters.loggedIn(this.index, result);
      this.#audit(socket.remote, result, { mechanism: "SSL", user: principal.name });
    }
    this.#open(socket, principal);
    this.#options.tls?.watch(socket);
  }

  /** A client has not finished its handshake. */
  #turnedAway({ remote: { host } }: Socket, cause: unknown): void {
    const { name, shared, dispatch } = this.#options;
    dispatch.counters.loggedIn(this.index, "failed authentication");
    this.#audit({ host }, "failed authentication", { mechanism: "SSL", user: undefined });
    shared?.admission.left(this, host);
    const text = `Closing a connection from ${host} on ${name}: ${reason(cause)}`;
    this.#lines.write("handshake", { level: "info", fields: { client: host }, text });
  }

  /** Resumes a connection from another thread; the node's limits already count it. */
  resume(socket: Socket, moved: MovedConnection): void {
    const { facts, login: before } = moved;
    const { login } = this.#options;
    this.#options.dispatch.counters.moved(this.index, 1);
    const known = login !== undefined && { login: this.#login(login, socket, before) };
    const connection = this.#add(socket, { ...facts, ...known }, moved);
    this.#options.tls?.watch(socket);
    if (this.#isClosed) connection.close();
  }

  #add(socket: Socket, facts: ConnectionFacts, before?: MovedConnection): Connection {
    const { dispatch, clock, logger, shared } = this.#options;
    const connection = new Connection(socket, {
      facts,
      dispatch,
      limits: this.#limits,
      bounds: this.#bounds,
      spares: this.#spares,
      clock,
      logger,
      ended: (one, cause) => this.#ended(one, cause),
      left: (one, state) => this.#left(one, state),
      before,
    });
    this.#connections.add(connection);
    if (this.#check === undefined && this.#listening !== undefined) this.#checkAgain(0);
    if (connection.hasEnded) this.#ended(connection);
    // From now on it may leave.
    const relocation = shared?.relocation;
    if (relocation !== undefined) {
      facts.affinity = new Affinity(relocation.thread, relocation.terms);
      if (before !== undefined) facts.affinity.stay(clock.monotonic());
    }
    return connection;
  }

  closeOldest(): boolean {
    if (this.#handshakes?.closeOldest() === true) return true;
    let oldest: Connection | undefined;
    for (const one of this.#connections) {
      if (oldest === undefined || one.lastActiveMs < oldest.lastActiveMs) oldest = one;
    }
    if (oldest === undefined) return false;
    // Its socket may take a turn to end.
    this.#ended(oldest);
    oldest.destroy();
    return true;
  }

  /** Runs periodically. Call it after a change too, since the user may soon be created again. */
  closeRemovedUsers(): void {
    if (this.#options.login === undefined) return;
    for (const connection of this.#connections) {
      const { login } = connection.facts;
      // A user that deletes itself must still get the response.
      if (login?.isRemoved && connection.dismiss()) login.reportRemoval();
    }
  }

  #left(connection: Connection, state: MovingState): void {
    this.#connections.delete(connection);
    this.#usage.ended(connection);
    this.#options.dispatch.counters.moved(this.index, -1);
    const { affinity: _, login, ...facts } = connection.facts;
    const moved = { ...state, listener: this.index, facts, login: login?.takeOut() };
    this.#options.shared?.relocation?.move(moved);
  }

  #reportTlsError({ clientAddress: host, principal }: ConnectionFacts, error: TlsError): void {
    const isRevoked = error.code === REVOKED_CODE;
    const user = principal.name;
    if (isRevoked) this.#audit({ host }, "failed authentication", { mechanism: "SSL", user });
    const why = error.reason ?? error.message;
    const text = `Closing the TLS connection of ${user} from ${host} on ${this.name}: ${why}`;
    this.#lines.write(error.code, { level: "info", fields: { client: host }, text });
  }

  #ended(connection: Connection, cause?: NodeJS.ErrnoException): void {
    if (!this.#connections.delete(connection)) return;
    const isOfTls = String(cause?.code).startsWith("ERR_SSL_");
    if (isOfTls) this.#reportTlsError(connection.facts, cause as TlsError);
    this.#usage.ended(connection);
    const { shared, dispatch } = this.#options;
    if (shared === undefined) return;
    dispatch.counters.closed(shared.index);
    shared.admission.left(this, connection.facts.clientAddress);
  }

  /** Stops accepting, completes the requests that were read, and closes the connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#check?.cancel();
    this.#options.shared?.admission.close(this);
    this.#handshakes?.destroy();
    await this.#listening?.close();
    for (const connection of this.#connections) connection.close();
  }

  /** Closes the connections at once. */
  destroy(): void {
    this.#handshakes?.destroy();
    for (const connection of this.#connections) connection.destroy();
  }

  /**
   * Schedules the next check. `sinceMs`: time since the last search for idle connections. Without
   * connections there is none: at rest, each reactor would wake up for each of its listeners.
   */
  #checkAgain(sinceMs: number): void {
    this.#check = undefined;
    if (this.#connections.size === 0) return;
    const { clock, idleMsMax } = this.#options;
    const { stalledMsMax } = this.#limits;
    const silenceMs = Math.min(SILENCE_CHECK_MS, idleMsMax, stalledMsMax);
    const waitMs = Math.min(CHECK_MS, silenceMs);
    this.#check = clock.schedule(waitMs, () => {
      const swept = {
        connections: this.#connections,
        bounds: this.#bounds,
        nowMs: clock.monotonic(),
      };
      this.#options.shared?.admission.trim(this);
      this.closeRemovedUsers();
      sweepBlocking(swept);
      const isDue = sinceMs + waitMs >= silenceMs;
      if (isDue) sweepSilent(swept, { idleMsMax, stalledMsMax });
      this.#checkAgain(isDue ? 0 : sinceMs + waitMs);
    });
  }
}
