// The client routes a config request to the broker that it names, so no broker can reject a name
// that is not an id.

import { Fault } from "@odradek/base";
import type { ConfigResource } from "@odradek/client";

/** The empty name is the cluster-wide default. */
export function checkBrokerName({ type, name }: ConfigResource): void {
  if ((type !== "broker" && type !== "broker-logger") || Number.isInteger(Number(name))) return;
  throw new Fault("configuration", `Invalid broker id "${name}": expected an integer`);
}
