// Registers and unregisters controllers (KIP-919, KIP-1312). Their supported features limit which
// levels the cluster can finalize.

import type { NodeId, Uuid } from "@odradek/base";
import {
  checkRecordType,
  type ClusterImage,
  type EndpointImage,
  type RegisteredFeature,
} from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import { registeredMinIsrRecords } from "./cluster_min_isr.ts";
import type { MetadataDecision } from "./decision.ts";

export interface ControllerRegistrationCommand {
  readonly controllerId: NodeId;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  readonly features: readonly RegisteredFeature[];
}

/** Throws UNSUPPORTED_VERSION below metadata.version 3.7-IV0, or INVALID_CONFIG. */
export function decideRegisterController(
  next: ClusterImage,
  { controllerId, incarnationId, endpoints, features }: ControllerRegistrationCommand,
): MetadataDecision<undefined> {
  const type = "RegisterControllerRecord";
  checkRecordType(next, type);
  const known = next.controllers.get(controllerId);
  if (known?.incarnationId === incarnationId) return { records: [], reply: undefined };
  const node = { id: controllerId, features, previous: known?.features };
  const minIsr = registeredMinIsrRecords(next, node);
  // An old release registers too. It can vote and lead anyway, and `oldNodesProblem` must see it.
  const identity = { controllerId, incarnationId, zkMigrationReady: false };
  const registration = { type, ...identity, endPoints: endpoints, features } as const;
  return { records: [registration, ...minIsr], reply: undefined };
}

/** `voters`: the ids of the quorum's current voters. Throws Refusal. */
export function decideUnregisterController(
  next: ClusterImage,
  controllerId: NodeId,
  voters: readonly NodeId[],
): MetadataDecision<undefined> {
  const type = "UnregisterControllerRecord";
  checkRecordType(next, type);
  if (!next.controllers.has(controllerId)) {
    const why = `Controller ID ${controllerId} is not currently registered`;
    throw new Refusal("CONTROLLER_ID_NOT_REGISTERED", why);
  }
  if (voters.includes(controllerId)) {
    const why = `Controller ${controllerId} is a voter: remove it from the quorum first`;
    throw new Refusal("INVALID_REQUEST", why);
  }
  return { records: [{ type, controllerId }], reply: undefined };
}
