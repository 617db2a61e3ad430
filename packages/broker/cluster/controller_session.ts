// The broker's session with the controller, as evidence that it still leads its partitions.

import type { Clock, NodeId } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { BrokerLinks } from "./broker_links.ts";

/** What a leader needs to confirm that it has not been replaced. */
export interface LeadershipServices {
  readonly nodeId: NodeId;
  readonly image: () => ClusterImage;
  readonly links: BrokerLinks;
  readonly clock: Clock;
  /** Returns when this broker's session with the controller ends, in monotonic ms. */
  readonly sessionEndMs?: (() => number) | undefined;
}

/** Whether the controller cannot have fenced this broker for missing heartbeats. */
export function hasSession({ clock, sessionEndMs }: LeadershipServices): boolean {
  return clock.monotonic() < (sessionEndMs?.() ?? Number.POSITIVE_INFINITY);
}
