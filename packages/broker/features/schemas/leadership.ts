// Confirms that this broker still leads `_schemas`. A leader that was paused or cut off may have
// been replaced without knowing it. It could not commit a write, but a read would miss the schemas
// that its successor has registered, and consumers would take their ids for invalid.
//
// A successor is elected from the in-sync replicas. So if none of them is in a later leader epoch
// now, no other broker has acknowledged a write.

import { Fault, type NodeId, type Uuid } from "@odradek/base";
import { brokersWithoutExtensions } from "@odradek/metadata/compatibility";
import { errors } from "@odradek/protocol/errors";
import { CheckSchemasEpoch } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import { hasSession, type LeadershipServices } from "../../cluster/controller_session.ts";

/** Refuses with NOT_LEADER_OR_FOLLOWER if there is a doubt. */
export async function confirmLeadership(
  services: LeadershipServices,
  topicId: Uuid,
): Promise<void> {
  const { nodeId, links } = services;
  const image = services.image();
  const partition = image.topics.get(topicId)?.partitions[0];
  if (partition?.leader !== nodeId) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  const { replicas, isr, leaderEpoch } = partition;
  const foreign = brokersWithoutExtensions(image);
  const witnesses = isr.filter((id) => id !== nodeId && !foreign.includes(id));
  // Without witnesses, only the session says that the controller has elected no other replica.
  if (witnesses.length === 0 && replicas.length > 1 && !hasSession(services)) {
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
