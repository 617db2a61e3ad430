// Writes dead letters. Those that arrive during a write are batched into the next one.

import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { Producer } from "../../producer/producer.ts";
import type { ProducerRecord } from "../../producer/record.ts";
import { BrokerRefused, ClusterClosed } from "../../refused.ts";
import type { Commits } from "../commits.ts";
import type { GroupReader } from "../group_reading.ts";
import { isRetriable } from "./dead_letter_retries.ts";
import { DeadLetterTopic } from "./dead_letter_topic.ts";
import { type DeadLetter, sendLetter } from "./dead_letters.ts";
import { LetterTransactions, type LetterTransactionsOptions } from "./letter_transactions.ts";

export interface DeadLetterWriterOptions extends Omit<LetterTransactionsOptions, "member"> {
  readonly commits: Commits;
  readonly events: RecordEvents;
  /** The member; undefined: only the program commits. */
  readonly member: GroupReader | undefined;
}

interface WaitingLetter extends DeadLetter {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** How long the first dead letter waits for a transaction coordinator. */
const COORDINATOR_MS_MAX = 10_000;
/** How long dead letters are written without transactions before the next check. */
const RECHECK_MS = 60_000;

export class DeadLetterWriter {
  readonly #options: DeadLetterWriterOptions;
  #waiting: WaitingLetter[] = [];
  #isWriting = false;
  readonly #topic: DeadLetterTopic;
  #isClosed = false;
  /** Undefined: auto-commit is disabled. */
  readonly #transactions: LetterTransactions | undefined;
  /** Monotonic ms at which to try transactions again; undefined: they are available. */
  #recheckMs: number | undefined;
  #producer: Producer | undefined;

  constructor({ member, ...options }: DeadLetterWriterOptions) {
    this.#options = { member, ...options };
    this.#topic = new DeadLetterTopic(options.cluster, options.topic);
    if (member !== undefined) this.#transactions = new LetterTransactions({ ...options, member });
  }

  /** Resolves when the letter is written. Throws BrokerRefused, Fault and TransactionError. */
  write(letter: DeadLetter): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ ...letter, resolve, reject });
      void this.#writeAll();
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.#transactions?.close(), this.#producer?.close()]);
  }

  async #writeAll(): Promise<void> {
    if (this.#isWriting) return;
    this.#isWriting = true;
    for (let some = this.#take(); some.length > 0; some = this.#take()) {
      const error = await this.#failureOf(some);
      // A permanent error may be caused by one record, which must not fail the others.
      const isShared = error === undefined || some.length === 1 || isRetriable(error);
      for (const one of some) {
        const own = isShared ? error : await this.#failureOf([one]);
        if (own === undefined) one.resolve();
        else one.reject(own);
      }
    }
    this.#isWriting = false;
  }

  #take(): readonly WaitingLetter[] {
    const some = this.#waiting;
    this.#waiting = [];
    return some;
  }

  /** Writes the letters, and returns the error that they share, if any. */
  async #failureOf(letters: readonly WaitingLetter[]): Promise<unknown> {
    try {
      await this.#topic.use(() => this.#writeBatch(letters));
      return undefined;
    } catch (error) {
      return error;
    }
  }

  async #writeBatch(letters: readonly WaitingLetter[]): Promise<void> {
    const transactions = await this.#availableTransactions();
    if (transactions === undefined) return await this.#writePlain(letters);
    // A concurrent commit could move the group's offsets back.
    await this.#options.commits.exclusively(() => {
      this.#checkWanted(letters);
      return transactions.write(letters);
    });
  }

  /** Fails the batch retriably if a record was given up. The retry contains only the others. */
  #checkWanted(letters: readonly DeadLetter[]): void {
    if (this.#isClosed) throw new ClusterClosed();
    if (letters.some(({ isCancelled }) => isCancelled?.() === true)) {
      throw new BrokerRefused("REBALANCE_IN_PROGRESS", "The partition was revoked");
    }
  }

  async #availableTransactions(): Promise<LetterTransactions | undefined> {
    const { cluster, events } = this.#options;
    const transactions = this.#transactions;
    const isFirst = this.#recheckMs === undefined;
    if (cluster.clock.monotonic() < (this.#recheckMs ?? Number.NEGATIVE_INFINITY)) return undefined;
    try {
      await transactions?.prepare(isFirst ? COORDINATOR_MS_MAX : 0);
      this.#recheckMs = undefined;
      return transactions;
    } catch (error) {
      const isUnavailable = error instanceof BrokerRefused && NO_TRANSACTIONS.has(error.error);
      if (!isUnavailable || transactions?.isUncertain === true) throw error;
      this.#recheckMs = cluster.clock.monotonic() + RECHECK_MS;
      const what = "Writing dead letters without a transaction, so a crash may duplicate one";
      if (isFirst) events.warn("ODRADEK_REFUSED", `${what}: ${error.message}`);
      return undefined;
    }
  }

  /** Settles each letter by itself: one may be written although another fails. */
  async #writePlain(letters: readonly WaitingLetter[]): Promise<void> {
    this.#checkWanted(letters);
    const producer = (this.#producer ??= new Producer(this.#options.cluster));
    const send = (record: ProducerRecord) => producer.send(record);
    await Promise.all(
      letters.map((one) => sendLetter(one, this.#options, send).then(one.resolve, one.reject)),
    );
  }
}

const NO_TRANSACTIONS: ReadonlySet<string> = new Set([
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  "UNSUPPORTED_VERSION",
  "COORDINATOR_NOT_AVAILABLE",
]);
