// Writes a processor's transactions, and finds out the result of one that has failed. It replaces
// a producer that is fenced: only the group decides which member may commit.

import { keyOf } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { notOurs } from "../groups/commits.ts";
import { type GroupReader, type GroupReading, READING } from "../groups/group_reading.ts";
import { fetchOffsets } from "../groups/offsets.ts";
import { DeadLetterTopic } from "../groups/running/dead_letter_topic.ts";
import { sendLetter } from "../groups/running/dead_letters.ts";
import { Producer, type ProducerSettings } from "../producer/producer.ts";
import type { TransactionScope } from "../transactions/transaction.ts";
import { TransactionError } from "../transactions/transaction_error.ts";
import type { Commit } from "./backlog.ts";
import { sendOutputs } from "./outputs.ts";
import { outputsOf } from "./rejected_outputs.ts";

/** How long a shutdown waits for the abort of a transaction, which otherwise times out. */
const ABORT_MS_MAX = 5000;

export interface CommitWriterOptions {
  readonly cluster: Connections;
  readonly groupId: string;
  readonly reading: GroupReading;
  readonly producer: ProducerSettings;
}

export class CommitWriter {
  /** The dead letter topic, if the run has one. */
  deadLetters: string | undefined;
  readonly #options: CommitWriterOptions;
  #producer: Producer;
  #deadLetterTopic: DeadLetterTopic | undefined;
  #isClosed = false;

  constructor(options: CommitWriterOptions) {
    this.#options = options;
    this.#producer = new Producer(options.cluster, options.producer);
  }

  /** Ends whatever transaction the transactional id has left open, also in an earlier process. */
  async initialize(): Promise<void> {
    await this.#transaction(() => undefined);
  }

  /** After an error the commit may have succeeded: `hasCommitted` must decide before a retry. */
  async write(commit: Commit): Promise<void> {
    const { cluster, groupId } = this.#options;
    const topic = this.deadLetters ?? "";
    const letters = commit.entries.flatMap(({ letter }) => letter ?? []);
    const outputs = commit.entries.flatMap(outputsOf);
    const work = (transaction: TransactionScope): void => {
      transaction.commit(this.#readerOf(commit), commit.offsets);
      sendOutputs(cluster, transaction, outputs);
      for (const letter of letters) {
        void sendLetter(letter, { cluster, groupId, topic }, transaction.send);
      }
    };
    if (letters.length === 0) return await this.#transaction(work);
    if (this.#deadLetterTopic?.name !== topic)
      this.#deadLetterTopic = new DeadLetterTopic(cluster, topic);
    await this.#deadLetterTopic.use(() => this.#transaction(work));
  }

  /**
   * Whether a transaction that failed has committed nevertheless. It is atomic, so the offset of
   * any partition with records decides, unless the partition has had another owner since.
   */
  async hasCommitted(commit: Commit): Promise<boolean> {
    await this.initialize();
    const { reading } = this.#options;
    const { coordinator } = reading;
    const withRecords = new Set(commit.entries.map(({ record }) => keyOf(record)));
    const owned = commit.offsets.filter((offset) => !commit.released.has(keyOf(offset)));
    const decisive = owned.filter((offset) => withRecords.has(keyOf(offset)));
    if (decisive.length === 0) return false;
    const found = await coordinator.persist(() =>
      fetchOffsets(coordinator, decisive, { requireStable: true }),
    );
    const stored = new Map(found.map((one) => [keyOf(one), one.offset]));
    const kept = decisive.filter((offset) => !commit.released.has(keyOf(offset)));
    // A partition may have been lost without notice. Then either result is safe: the group rejects
    // this member's commits until it has discarded its backlog and rejoined.
    return kept.length > 0 && kept.every((one) => stored.get(keyOf(one)) === one.offset);
  }

  /** Aborts an open transaction. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#producer.close({ timeoutMs: ABORT_MS_MAX });
  }

  async #transaction(work: (transaction: TransactionScope) => void): Promise<void> {
    try {
      await this.#producer.transaction(work);
    } catch (error) {
      if (error instanceof TransactionError && error.kind !== "aborted" && !this.#isClosed) {
        void this.#producer.close();
        this.#producer = new Producer(this.#options.cluster, this.#options.producer);
      }
      throw error;
    }
  }

  /** The consumer as one transaction sees it. An abort does not rewind it: the backlog is kept. */
  #readerOf({ offsets, released }: Commit): GroupReader {
    const { reading, groupId } = this.#options;
    return {
      [READING]: {
        ...reading,
        // The producer forgets closed consumers, and this object serves only one transaction.
        isClosed: true,
        committer: () => {
          if (offsets.some((offset) => released.has(keyOf(offset)))) throw notOurs(groupId);
          return reading.committer();
        },
        committed: () => reading.committed(offsets.filter((one) => !released.has(keyOf(one)))),
        goBack: () => undefined,
      },
    };
  }
}
