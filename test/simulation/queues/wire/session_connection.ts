// The requests of one member on one connection. It decides when the member may lose its locks, and
// checks that a session lasts as long as its connection, on whichever reactor that is.

import { errors } from "@odradek/protocol/errors";
import type { ShareResponse } from "../messages.ts";
import { TOPIC } from "../plan.ts";
import type { MemberSessions } from "./broker.ts";
import type { Exchange, ExchangeContext } from "./exchange.ts";

const OPEN_EPOCH = 0;
const CLOSE_EPOCH = -1;
/** A request of a closed connection has reached its session after this time. */
const ABANDONED_MS = 500;
const SESSION_ERRORS: readonly number[] = [
  errors.SHARE_SESSION_NOT_FOUND.code,
  errors.INVALID_SHARE_SESSION_EPOCH.code,
];

export class SessionConnection {
  readonly #context: ExchangeContext;
  readonly #sessions: MemberSessions;
  /** For each, whether the member had no other request in flight at the broker when it arrived. */
  readonly #pending = new Map<Exchange, boolean>();
  /** The value of `MemberSessions.requests` at this connection's latest request. */
  #requestNumber = 0;
  /** The epoch that the broker must accept next; undefined if another connection has interfered. */
  #nextEpoch: number | undefined;

  constructor(context: ExchangeContext) {
    this.#context = context;
    this.#sessions = context.broker.sessionsOf(context.member.id);
  }

  requested(exchange: Exchange): void {
    const sessions = this.#sessions;
    if (sessions.requests !== this.#requestNumber) this.#nextEpoch = undefined;
    this.#requestNumber = ++sessions.requests;
    this.#pending.set(exchange, sessions.pending++ === 0);
    for (const partition of exchange.partitions) sessions.partitions.add(partition);
    if (exchange.epoch === CLOSE_EPOCH) this.#unlock(this.#context.model.now);
    exchange.begin();
  }

  responded(exchange: Exchange, response: ShareResponse): void {
    const { model, member, broker } = this.#context;
    const sessions = this.#sessions;
    const { epoch } = exchange;
    const isAlone =
      this.#pending.get(exchange) === true && sessions.requests === this.#requestNumber;
    const isValid = isAlone && (epoch === this.#nextEpoch || epoch === OPEN_EPOCH);
    this.#pending.delete(exchange);
    sessions.pending--;
    model.world.expect(
      !isValid || !SESSION_ERRORS.includes(response.errorCode),
      "sessions",
      () => `${broker.name} rejected epoch ${epoch} of ${member.name}: ${response.errorCode}`,
    );
    const continues = isValid && response.errorCode === 0;
    this.#nextEpoch = continues ? epoch + 1 : undefined;
    if (continues && epoch === OPEN_EPOCH) sessions.replacedAt = this.#requestNumber;
    if (epoch === CLOSE_EPOCH) this.#unlock(exchange.arrivedMs);
    exchange.finish(response);
  }

  /** The broker may still execute a request without a response, so that one stays in flight. */
  ended(): void {
    const { model } = this.#context;
    const sessions = this.#sessions;
    for (const exchange of this.#pending.keys()) {
      exchange.abandon(sessions.partitions);
      void model.sleep(ABANDONED_MS).then(() => sessions.pending--);
    }
    if (this.#requestNumber >= sessions.replacedAt) this.#unlock(model.now);
  }

  #unlock(since: number): void {
    const { model, member } = this.#context;
    const event = { type: "ok", process: member.name, op: "unlock", holder: member.name } as const;
    for (const partition of this.#sessions.partitions) {
      model.history.add({ ...event, topic: TOPIC, partition, since, time: model.now });
    }
  }
}
