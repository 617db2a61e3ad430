// The events of share groups in a history. They need a `time`, because locks expire.

interface QueueEventBase {
  readonly type: "invoke" | "ok" | "fail" | "info";
  readonly process: string;
  readonly time?: number | undefined;
}

interface SharePartitionEvent extends QueueEventBase {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

/** Declares that a share group must process all records of a topic. It precedes the deliveries. */
export interface SubscribeEvent extends QueueEventBase {
  readonly op: "subscribe";
  readonly group: string;
  readonly topic: string;
  readonly deliveryLimit: number;
  readonly isolation?: string | undefined;
  readonly deadLetters?: boolean | undefined;
  readonly keyOrder?: boolean | undefined;
  /** A record may disappear once a later one has the same key. */
  readonly compacted?: boolean | undefined;
}

export interface AcquireEvent extends SharePartitionEvent {
  readonly op: "acquire";
  readonly records: readonly (readonly [offset: number, value: string, deliveryCount: number])[];
  /** When the fetch was sent, or any earlier time. The default is `time`. */
  readonly since?: number | undefined;
  /** The lock duration. Without it, the locks are not checked. */
  readonly lockMs?: number | undefined;
}

export type AcknowledgeResult = "accept" | "release" | "reject" | "renew";

export interface AcknowledgeEvent extends SharePartitionEvent {
  readonly op: "acknowledge";
  readonly result: AcknowledgeResult;
  readonly offsets: readonly number[];
}

/** The broker has given up on a record. */
export interface ArchiveEvent extends SharePartitionEvent {
  readonly op: "archive";
  readonly offset: number;
  readonly deliveryCount: number;
  /** The record was found in the dead-letter topic. */
  readonly deadLetter?: boolean | undefined;
}

/** Locks may have been lost between `since` and `time`. An absent field matches everything. */
export interface UnlockEvent extends QueueEventBase {
  readonly op: "unlock";
  readonly since?: number | undefined;
  readonly holder?: string | undefined;
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
}

export type QueueEvent =
  SubscribeEvent | AcquireEvent | AcknowledgeEvent | ArchiveEvent | UnlockEvent;
