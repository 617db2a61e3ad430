// Takes the records for one topic into batches, in the order of the calls. Where one has to wait,
// for metadata, a serde or room in the buffer, all that come after it wait behind it.

import { RecordForm } from "@odradek/protocol/records/writing/record_form";
import type { Connections } from "../../cluster/connections.ts";
import type { TopicView } from "../../cluster/view.ts";
import { BrokerRefused } from "../../refused.ts";
import type { Partitioner } from "../partitioner.ts";
import type { Sender } from "../sender.ts";
import { withPlace } from "./not_written.ts";
import type { OutgoingRecord } from "./outgoing_record.ts";
import type { SendBuffer } from "./send_buffer.ts";
import type { SendCall } from "./send_call.ts";

export interface IntakeOptions {
  readonly cluster: Connections;
  readonly sender: Sender;
  readonly buffer: SendBuffer;
  readonly partitioner: Partitioner;
  /** How long a record may wait for metadata of its topic. */
  readonly topicTimeoutMs: number;
}

interface WaitingCall {
  readonly call: SendCall;
  readonly sinceMs: number;
  readonly bytes: number;
  /** Aborts when its records are not needed any more. */
  readonly signal: AbortSignal | undefined;
  /** Called when it waits no longer. */
  passed?: () => void;
}

/** What is written is copied from here into its batch at once. */
const form = new RecordForm();

export class TopicIntake {
  readonly #topic: string;
  readonly #options: IntakeOptions;
  #waiting: WaitingCall[] = [];
  /** Those that came before, and are taken now. */
  #round: WaitingCall[] = [];
  #isDraining = false;
  /** Why the last call could not learn of the topic. */
  #refusal: unknown;
  /** The error of all further calls, once the producer has closed. */
  #closedBy: Error | undefined;

  constructor(topic: string, options: IntakeOptions) {
    this.#topic = topic;
    this.#options = options;
  }

  /** Resolves when the calls so far wait no longer. Others may. */
  async passed(): Promise<void> {
    const last = this.#waiting.at(-1) ?? this.#round.at(-1);
    if (last === undefined) return;
    await new Promise<void>((resolve) => {
      const { passed } = last;
      last.passed = () => {
        passed?.();
        resolve();
      };
    });
  }

  /** Takes the records of a call. `signal`: aborts when they are not needed any more. */
  take(call: SendCall, signal?: AbortSignal): void {
    if (this.#closedBy !== undefined) {
      call.giveUp(this.#closedBy);
      return call.entered?.();
    }
    if (!this.#isDraining && this.#fill(call)) return call.entered?.();
    const { buffer, cluster } = this.#options;
    call.own?.();
    const bytes = call.waitingBytes;
    try {
      buffer.hold(bytes);
    } catch (error) {
      call.giveUp(error);
      return call.entered?.();
    }
    this.#waiting.push({ call, sinceMs: cluster.clock.monotonic(), bytes, signal });
    if (!this.#isDraining) void this.#drain();
  }

  /** Fails the records that are in no batch yet, and all later ones. */
  abandon(error: Error): void {
    this.#closedBy = error;
    for (const { call } of [...this.#round, ...this.#waiting]) {
      if (call.record !== undefined || call.pending !== undefined) call.giveUp(error);
    }
  }

  async #drain(): Promise<void> {
    this.#isDraining = true;
    this.#refusal = undefined;
    // Not by `shift`: there may be very many. In rounds, since it may go on for ever.
    while (this.#waiting.length > 0) {
      this.#round = this.#waiting;
      this.#waiting = [];
      for (const waiting of this.#round) {
        const { call, signal, bytes } = waiting;
        while (!this.#fill(call)) {
          if (call.pending === undefined) await this.#clearWay(waiting);
          else await settledOrAborted(call.pending, signal);
          if (signal?.aborted === true) call.giveUp(signal.reason);
        }
        this.#options.buffer.release(bytes);
        call.entered?.();
        waiting.passed?.();
      }
    }
    this.#round = [];
    this.#isDraining = false;
  }

  /** Moves records into batches until one has to wait. True: none is left. */
  #fill(call: SendCall): boolean {
    const { cluster, buffer } = this.#options;
    const topic = cluster.view.topics.get(this.#topic);
    const nowMs = cluster.clock.monotonic();
    for (;;) {
      const { record } = call;
      if (record === undefined) return call.pending === undefined;
      if (topic === undefined || !buffer.hasRoom) return false;
      try {
        if (!this.#put(call, { record, topic, nowMs })) return false;
      } catch (error) {
        call.failed(record.index, error);
      }
      call.advance();
    }
  }

  /** False: the record's partition is not known. */
  #put(call: SendCall, { record, topic, nowMs }: Placing): boolean {
    const { partitioner, sender } = this.#options;
    form.fill(record);
    if (record.partition === undefined) {
      record.partition = partitioner.partition(topic, form, record.source);
      // The program's own may send something itself, such as a line of its log.
      if (partitioner.isOwn) form.fill(record);
    }
    const { partition } = record;
    if (topic.partitions[partition] === undefined) return false;
    const batch = sender.queue(topic.name, partition).batchFor(form.bytesMax, nowMs);
    batch.add(form, call, record.index);
    sender.wake();
    return true;
  }

  /** Waits for what the next record of a call needs. If that does not come, gives records up. */
  async #clearWay(waiting: WaitingCall): Promise<void> {
    const { cluster } = this.#options;
    const { call } = waiting;
    const partition = call.record?.partition;
    const known = cluster.view.topics.get(this.#topic);
    if (known !== undefined && hasPartition(known, partition)) return await this.#room();
    if (known !== undefined) cluster.noteFailure(noPartition(known, partition));
    try {
      const topic = await this.#learn(waiting);
      const { record } = call;
      if (hasPartition(topic, partition) || record === undefined) return;
      call.failed(record.index, noPartition(topic, partition));
      call.advance();
    } catch (error) {
      call.giveUp(error);
    }
  }

  /** Resolves when there may be room. Batches that linger leave for it. */
  #room(): Promise<void> {
    const { buffer, sender } = this.#options;
    const freed = buffer.freed();
    sender.wake();
    return freed;
  }

  async #learn({ sinceMs, signal }: WaitingCall): Promise<TopicView> {
    const { cluster, topicTimeoutMs } = this.#options;
    const leftMs = sinceMs + topicTimeoutMs - cluster.clock.monotonic();
    // Those that came at the same time need not ask one after the other.
    if (leftMs <= 0 && this.#refusal !== undefined) throw this.#refusal;
    const options = { timeoutMs: Math.max(0, leftMs), signal };
    try {
      return await cluster.persist(() => cluster.topic(this.#topic), options);
    } catch (error) {
      this.#refusal = withPlace(`topic ${this.#topic}`, error);
      throw this.#refusal;
    }
  }
}

/** Resolves when the promise, which never rejects, has resolved, or when the signal aborts. */
function settledOrAborted(promise: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  if (signal === undefined) return promise;
  return new Promise((resolve) => {
    const done = (): void => {
      signal.removeEventListener("abort", done);
      resolve();
    };
    signal.addEventListener("abort", done);
    if (signal.aborted) done();
    void promise.then(done);
  });
}

function hasPartition({ partitions }: TopicView, partition: number | undefined): boolean {
  return partition === undefined || partitions[partition] !== undefined;
}

function noPartition({ name }: TopicView, partition: number | undefined): BrokerRefused {
  const what = `Topic ${name} has no partition ${partition}`;
  return new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION", what);
}

interface Placing {
  readonly record: OutgoingRecord;
  readonly topic: TopicView;
  readonly nowMs: number;
}
