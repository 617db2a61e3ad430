// Confirms that this broker still leads `_schemas`. A leader that was paused or cut off may have
// been replaced without knowing it. It could not commit a write, but a read would miss the schemas
// that its successor has registered, and consumers would take their ids for invalid.
//
// A successor is elected from the in-sync replicas. So if none of them is in a later leader epoch
// now, no other broker has acknowledged a write.

import { type Clock, Fault, type NodeId, type Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { brokersWithoutExtensions } from "@odradek/metadata/compatibility";
import { errors } from "@odradek/protocol/errors";
import { CheckSchemasEpoch } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { BrokerLinks } from "../../cluster/broker_links.ts";

export interface LeadershipServices {
  readonly nodeId: NodeId;
  readonly image: () => ClusterImage;
  readonly links: BrokerLinks;
  readonly clock: Clock;
  /** Returns when this broker's session with the controller ends. */
  readonly sessionEndMs?: (() => number) | undefined;
}

/** Refuses with NOT_LEADER_OR_FOLLOWER if there is a doubt. */
export async function confirmLeadership(
  services: LeadershipServices,
  topicId: Uuid,
): Promise<void> {
  const { nodeId, links, clock, sessionEndMs } = services;
  const image = services.image();
  const partition = image.topics.get(topicId)?.partitions[0];
  if (partition?.leader !== nodeId) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  const { replicas, isr, leaderEpoch } = partition;
  const foreign = brokersWithoutExtensions(image);
  const witnesses = isr.filter((id) => id !== nodeId && !foreign.includes(id));
  // Without witnesses, only the session says that the controller has elected no other replica.
  const hasSession = clock.monotonic() < (sessionEndMs?.() ?? Number.POSITIVE_INFINITY);
  if (witnesses.length === 0 && replicas.length > 1 && !hasSession) {
    throw new Refusal("NOT_LEADER_OR_FOLLOWER", "Its leader has lost contact with the controller");
  }
  const request = { version: 0, body: { topicId, leaderEpoch }, timeoutMs: 0 };
  const confirm = async (id: NodeId): Promise<void> => {
    const response = await links.ask(id, CheckSchemasEpoch, request).catch((error: unknown) => {
      if (!(error instanceof Fault)) throw error;
      return undefined;
    });
    if (response?.errorCode === errors.NONE.code) return;
    throw new Refusal("NOT_LEADER_OR_FOLLOWER", `Broker ${id} has not confirmed its leader`);
  };
  await Promise.all(witnesses.map(confirm));
}
