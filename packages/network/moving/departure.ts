// Detaches an idle connection from its thread when its affinity names another one.

import type { Clock, Socket } from "@odradek/base";
import type { ConnectionFacts } from "../context.ts";
import type { RequestFrames } from "../incoming/request_frames.ts";
import type { HeldBytes } from "../memory/held_bytes.ts";
import type { MovingState } from "./relocation.ts";

const NOTHING = new Uint8Array(0);

export interface DepartingConnection {
  readonly socket: Socket;
  readonly frames: RequestFrames;
  readonly held: HeldBytes;
  readonly facts: ConnectionFacts;
  readonly clock: Clock;
  /** Called when the responses that delayed the move have been sent. */
  readonly goOn: () => void;
}

export class Departure {
  readonly #connection: DepartingConnection;
  #isDraining = false;

  constructor(connection: DepartingConnection) {
    this.#connection = connection;
  }

  /** Returns the state for the new thread, or undefined if the connection stays for now. */
  detach(): MovingState | undefined {
    const { socket, frames, held, facts, clock } = this.#connection;
    const thread = facts.affinity?.destination;
    if (thread === undefined || this.#isDraining) return undefined;
    // An admitted request finishes on the thread that has its reservation.
    if (held.incoming !== undefined) return undefined;
    if (socket.pendingBytes > 0) return void this.#drain();
    const mayMove = facts.login?.isOver !== false;
    const handle = mayMove ? socket.handOver?.() : undefined;
    if (handle === undefined) return void facts.affinity?.stay(clock.monotonic());
    return { thread, handle, received: frames.takeOut() };
  }

  /** The socket releases a lease when all earlier writes have been sent. */
  #drain(): void {
    this.#isDraining = true;
    const release = (): void => {
      this.#isDraining = false;
      this.#connection.goOn();
    };
    this.#connection.socket.write([NOTHING], [{ bytes: NOTHING, release }]);
  }
}
