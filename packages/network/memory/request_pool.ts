// Chooses the pool of a request from its size and the beginning of its header.

import { Refusal } from "@odradek/protocol/refusal";
import { CLUSTER, type ConnectionFacts, type Hooks, type RequestContext } from "../context.ts";

export type RequestPool = "produce" | "general" | "oversized" | "cluster";

export interface RequestKind {
  readonly pool: RequestPool;
  /** Whether it may start while earlier Produce requests are in flight. */
  readonly isProduce: boolean;
}

/** Twice the default `max.request.size` of producers. */
export const OVERSIZED_BYTES = 2 * 1024 * 1024;
const [PRODUCE, FETCH] = [0, 1];
const SIZE_BYTES = 4;
const HEAD_BYTES = 32;
/** A broker forwards a client's request in it. */
const ENVELOPE = 58;
/** The client id follows the API key, the version, the correlation id and its own length. */
const CLIENT_ID_AT = 10;
/** Kafka's nodes in a mixed cluster have ids such as `broker-1-fetcher-0` and `raft-client-1`. */
const NODE_CLIENT_ID = /^(broker|replica|raft|raft-client)-\d+(-|$)/;

export interface RequestSender {
  readonly facts: ConnectionFacts;
  readonly hooks: Hooks;
}

/** `head`: the first bytes of a frame of `sizeBytes`. */
export function kindOf(sizeBytes: number, head: Uint8Array, sender: RequestSender): RequestKind {
  const view = new DataView(head.buffer, head.byteOffset, head.length);
  const key = view.getInt16(0);
  const isProduce = key === PRODUCE;
  // A client without credentials must not be able to occupy the pools of ordinary requests.
  if (sender.facts.login?.isOver === false) return { pool: "oversized", isProduce };
  if (!isProduce && key !== ENVELOPE) {
    const idEnd = CLIENT_ID_AT + Math.max(0, view.getInt16(CLIENT_ID_AT - 2));
    const clientId = String.fromCharCode(...head.subarray(CLIENT_ID_AT, idEnd));
    if (NODE_CLIENT_ID.test(clientId) && mayActAsNode(sender))
      return { pool: "cluster", isProduce };
  }
  if (sizeBytes > OVERSIZED_BYTES) return { pool: "oversized", isProduce };
  return { pool: isProduce ? "produce" : "general", isProduce };
}

/** Whether a read begins with the Fetch request of another node, including its size field. */
export function isFetchOfNode(bytes: Uint8Array, sender: RequestSender): boolean {
  const head = bytes.subarray(SIZE_BYTES, SIZE_BYTES + HEAD_BYTES);
  if (head.length < HEAD_BYTES || head[0] !== 0 || head[1] !== FETCH) return false;
  return kindOf(0, head, sender).pool === "cluster";
}

function mayActAsNode({ facts, hooks }: RequestSender): boolean {
  try {
    // The request is not decoded yet, and `allows` needs only its connection.
    return hooks.allows({ connection: facts } as RequestContext, "ClusterAction", CLUSTER);
  } catch (error) {
    // The node does not know its ACLs yet.
    if (error instanceof Refusal) return false;
    throw error;
  }
}
