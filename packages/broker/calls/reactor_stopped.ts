// The failure of a call to another reactor that has stopped, as during a shutdown.

import { ShutdownFault } from "@odradek/network/incoming/shutdown_fault";

export class ReactorStopped extends ShutdownFault {
  constructor() {
    super("The other reactor has stopped");
  }
}
