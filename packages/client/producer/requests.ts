// Sends batches to the leaders of their partitions, and counts the requests that are in flight.

import { Produce } from "@odradek/protocol/messages/produce";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import type { Connections } from "../cluster/connections.ts";
import type { Link } from "../cluster/link.ts";
import type { BatchTransaction } from "./batch_transaction.ts";
import type { BatchOutcomes, SentBatch } from "./outcomes.ts";
import {
  produceDraft,
  producedIn,
  type ProduceSettings,
  produceVersionMax,
} from "./produce_request.ts";

export interface ProduceRequestOptions extends ProduceSettings {
  /** Requests that may be in flight on a connection. */
  readonly inFlightMax: number;
}

export interface RequestListener {
  readonly outcomes: BatchOutcomes;
  /** Called after each answer, and after each request that has failed. */
  readonly ended: () => void;
}

interface ProduceTerms {
  readonly draft: RequestDraft<typeof Produce>;
  readonly versionMax: number;
  readonly timeoutMs: number;
}

/** Ms for the way of an answer: a leader whose replicas are late answers when its time is up. */
const ANSWER_MS = 1000;

export class ProduceRequests {
  readonly #cluster: Connections;
  readonly #options: ProduceRequestOptions;
  readonly #outcomes: BatchOutcomes;
  readonly #ended: () => void;
  /** Requests in flight by connection. */
  readonly #inFlight = new Map<Link, number>();

  constructor(cluster: Connections, options: ProduceRequestOptions, listener: RequestListener) {
    this.#cluster = cluster;
    this.#options = options;
    this.#outcomes = listener.outcomes;
    this.#ended = listener.ended;
  }

  /** Whether another request may leave on this connection. */
  hasRoom(link: Link): boolean {
    return (this.#inFlight.get(link) ?? 0) < this.#options.inFlightMax;
  }

  /** Sends one batch of each partition. The outcomes are told what becomes of them. */
  send(link: Link, all: readonly SentBatch[], transaction: BatchTransaction | undefined): void {
    const { clock, view } = this.#cluster;
    const sent = all.filter((one) => this.#isMade(one));
    if (sent.length === 0) return;
    const batches = sent.map(({ batch }) => batch);
    const { acks, codec } = this.#options;
    const sentMs = clock.monotonic();
    let timeoutMs = 0;
    for (const batch of batches) {
      timeoutMs = Math.max(timeoutMs, (batch.terms ?? this.#options).timeoutMs);
      batch.sentMs = sentMs;
    }
    const transactionalId = transaction?.transactionalId ?? null;
    const draft = { transactionalId, ...produceDraft(batches, view, { acks, codec, timeoutMs }) };
    const byNames = produceVersionMax(batches, view);
    const versionMax = Math.min(byNames, transaction?.produceVersionMax ?? byNames);
    if (acks === 0) return this.#tell(sent, () => link.tell(Produce, draft, versionMax));
    this.#ask(link, sent, { draft, versionMax, timeoutMs: timeoutMs + ANSWER_MS });
  }

  /** One that cannot be made, as where a codec is missing, is given up. */
  #isMade(one: SentBatch): boolean {
    try {
      one.batch.encode(this.#options.codec);
      return true;
    } catch (error) {
      this.#outcomes.failed(one, error as Error);
      return false;
    }
  }

  #ask(link: Link, sent: readonly SentBatch[], { draft, ...terms }: ProduceTerms): void {
    const { view, settings } = this.#cluster;
    const timeoutMs = Math.max(settings.requestTimeoutMs, terms.timeoutMs);
    this.#count(link, 1);
    const ended = (): void => {
      this.#count(link, -1);
      this.#ended();
    };
    link.ask(Produce, draft, { ...terms, timeoutMs }).then(
      (answer) => {
        try {
          const told = producedIn(answer, view);
          for (const one of sent) this.#outcomes.answered(one, told(one.batch));
        } finally {
          ended();
        }
      },
      (error: Error) => {
        for (const one of sent) this.#outcomes.failed(one, error);
        ended();
      },
    );
  }

  #tell(sent: readonly SentBatch[], tell: () => void): void {
    try {
      tell();
    } catch (error) {
      for (const one of sent) this.#outcomes.failed(one, error as Error);
      return;
    }
    for (const one of sent) this.#outcomes.delivered(one);
  }

  #count(link: Link, change: 1 | -1): void {
    const count = (this.#inFlight.get(link) ?? 0) + change;
    if (count === 0) this.#inFlight.delete(link);
    else this.#inFlight.set(link, count);
  }
}
