// How a connection goes on in another thread of its node. It leaves when all that was read is
// answered, and all answers have left. What was read of the next request goes with it.

import type { SocketHandle } from "@odradek/base";
import type { ConnectionFacts } from "../context.ts";
import type { MovedLogin } from "../security/login_state.ts";
import type { AffinityTerms } from "./affinity.ts";

/** The state that moves with a connection. */
export interface MovingState {
  /** The number of the thread to which it goes. */
  readonly thread: number;
  /** What `Socket.handOver` returned. */
  readonly handle: SocketHandle;
  /** Bytes that the previous thread has read but not processed. */
  readonly received: Uint8Array;
}

/** A connection between two threads. It can be cloned. */
export interface MovedConnection extends MovingState {
  /** The number of its listener in this node. */
  readonly listener: number;
  readonly facts: Omit<ConnectionFacts, "affinity" | "login">;
  /** Absent: the listener does not use SASL. */
  readonly login?: MovedLogin | undefined;
}

/** The threads of a node that serve the same listeners, as one of them sees them. */
export interface Relocation {
  /** The number of this thread, from 0. */
  readonly thread: number;
  readonly threads: number;
  readonly terms: AffinityTerms;
  /** Sends a connection to its new thread, which must call `Listener.resume`. */
  move(connection: MovedConnection): void;
}
