// The failure of a call to another reactor that has stopped, as during a shutdown.

import { Fault } from "@odradek/base";

/** Its kind maps to a retriable error code, so that a shutdown fails no client's request. */
export class ReactorStopped extends Fault {
  constructor() {
    super("process", "The other reactor has stopped");
  }
}
