// The expected failure of a request that is still in flight when its node shuts down.

import { Fault } from "@odradek/base";

/** The client gets a retriable error code. The node counts it, but logs no error. */
export class ShutdownFault extends Fault {
  constructor(message: string) {
    super("process", message);
  }
}
