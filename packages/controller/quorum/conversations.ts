// Carries the raft core's messages to other replicas, and theirs to it. The core knows a request of
// another replica by its `token`, and one of its own by its `correlation`, in whatever order the
// answers come.

import type { Lease } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { Logger } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type {
  Event,
  RaftFetchResponse,
  RaftRequest,
  RaftResponse,
  ReplyTo,
  Send,
  VoterChangeEvent,
  VotersChanged,
} from "@odradek/raft";
import { describeBatches } from "./control_batches.ts";
import type { Outsider } from "./outsider.ts";
import { NoAnswer, type RemoteAnswer, type ReplicaLinks } from "./replicas.ts";

/** Bytes of an answer, which the core leaves to the effects of its step. */
export interface AnswerPayload {
  readonly records?: Uint8Array | undefined;
  readonly slice?: Uint8Array | undefined;
}

/** The answer to another replica. */
export interface RaftAnswer {
  readonly response: RaftResponse;
  /** Records of a Fetch, to be released when they are sent. */
  readonly lease: Lease | undefined;
}

export interface ConversationsOptions {
  readonly step: (event: Event, payload?: AnswerPayload) => void;
  readonly replicas: Pick<ReplicaLinks, "ask">;
  readonly log: PartitionLog;
  readonly outsider: Outsider;
  readonly logger: Logger;
}

/** Bounds the records of one answer, whatever the other replica asks for. */
const FETCH_BYTES_MAX = 8 * 1024 * 1024;

interface Asker {
  readonly bytesMax: number;
  resolve(served: RaftAnswer): void;
  reject(cause: Error): void;
}

interface Changer {
  resolve(endOffset: number): void;
  reject(cause: Error): void;
}

export class Conversations {
  readonly #options: ConversationsOptions;
  readonly #askers = new Map<number, Asker>();
  readonly #changers = new Map<number, Changer>();
  /** EndQuorumEpoch requests in flight. */
  readonly #ends = new Set<Promise<unknown>>();
  #token = 0;

  constructor(options: ConversationsOptions) {
    this.#options = options;
  }

  /** As `Outsider.refusal`. */
  get refusal(): Refusal | undefined {
    return this.#options.outsider.refusal;
  }

  /** As `Quorum.serve`. */
  serve(request: RaftRequest, bytesMax = FETCH_BYTES_MAX): Promise<RaftAnswer> {
    return new Promise((resolve, reject) => {
      const token = ++this.#token;
      this.#askers.set(token, { resolve, reject, bytesMax: Math.min(bytesMax, FETCH_BYTES_MAX) });
      this.#options.step({ type: "asked", token, request });
    });
  }

  /** As `Quorum.changeVoters`. */
  changeVoters(change: VoterChangeEvent["change"]): Promise<number> {
    return new Promise((resolve, reject) => {
      const token = ++this.#token;
      this.#changers.set(token, { resolve, reject });
      this.#options.step({ type: "voterChange", token, change });
    });
  }

  votersChanged({ token, outcome }: VotersChanged): void {
    const changer = this.#changers.get(token);
    this.#changers.delete(token);
    if ("refused" in outcome) changer?.reject(new Refusal(outcome.refused));
    else changer?.resolve(outcome.endOffset);
  }

  async reply({ token, response }: ReplyTo): Promise<void> {
    const asker = this.#askers.get(token);
    this.#askers.delete(token);
    if (asker === undefined) return;
    asker.resolve({ response, lease: await this.#records(response, asker.bytesMax) });
  }

  /** Reads the records that the core has promised, unless they were removed since. */
  async #records(response: RaftResponse, bytesMax: number): Promise<Lease | undefined> {
    if (response.type !== "fetch" || response.result?.is !== "available") return undefined;
    const { log } = this.#options;
    const { from } = response.result;
    const upTo = Math.min(response.result.upTo, log.endOffset);
    if (from < log.logStartOffset || from >= upTo) return undefined;
    const request = { offset: from, upTo, bytesMax, minOneBatch: true, isOnlySent: true };
    const { lease } = await log.read(request);
    return lease;
  }

  send({ to, correlation, request }: Send): void {
    const { replicas, step, outsider, logger } = this.#options;
    const asked = replicas.ask(to, request).then(
      (answer) => {
        outsider.taken();
        this.#answered({ to, correlation, request } as Send, answer);
      },
      async (error: unknown) => {
        if (error instanceof Refusal) await outsider.refused(to, error);
        else if (!(error instanceof NoAnswer)) {
          logger.warn({ err: error, node: to }, `Node ${to} does not respond to ${request.type}`);
        }
        const isGone = error instanceof NoAnswer && error.isGone;
        step({ type: "unanswered", from: to, correlation, isGone });
      },
    );
    if (request.type !== "endQuorumEpoch") return;
    this.#ends.add(asked);
    void asked.finally(() => this.#ends.delete(asked));
  }

  #answered({ to, correlation, request }: Send, { response, bytes }: RemoteAnswer): void {
    const { step, logger, outsider } = this.#options;
    if ("refused" in response && response.refused === "INVALID_VOTER_KEY") outsider.isAnother(to);
    const event = { type: "answered", from: to, correlation } as const;
    if (response.type === "fetchSnapshot") return step({ ...event, response }, { slice: bytes });
    if (response.type !== "fetch" || bytes === undefined || request.type !== "fetch") {
      return step({ ...event, response });
    }
    try {
      const [described, payload] = recordsOf(bytes, request.fetchOffset, response);
      step({ ...event, response: described }, payload);
    } catch (error) {
      logger.error({ err: error, node: to }, `Cannot use the records from node ${to}`);
      step({ type: "unanswered", from: to, correlation, isGone: false });
    }
  }

  /** Resolves when no message is under way that says that this node does not lead any more. */
  async told(): Promise<void> {
    await Promise.all(this.#ends);
  }

  stop(): void {
    this.#options.outsider.stop();
    const cause = new Refusal("BROKER_NOT_AVAILABLE");
    for (const { reject } of this.#askers.values()) reject(cause);
    for (const { reject } of this.#changers.values()) reject(cause);
    this.#askers.clear();
    this.#changers.clear();
  }
}

function recordsOf(
  bytes: Uint8Array,
  from: Parameters<typeof describeBatches>[1],
  response: RaftFetchResponse,
): [RaftFetchResponse, AnswerPayload] {
  const { batches, prefixes, voters } = describeBatches(bytes, from);
  const length = batches.reduce((sum, batch) => sum + batch.bytes.length, 0);
  const result = { is: "records", prefixes, voters } as const;
  return [{ ...response, result }, { records: bytes.subarray(0, length) }];
}
