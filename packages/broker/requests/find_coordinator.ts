// FindCoordinator: returns the broker that coordinates a group, a transactional id or a share
// partition. That is the leader of a partition of an internal topic, which is created on first use.

import type { ClusterImage } from "@odradek/metadata";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  FindCoordinator,
  type FindCoordinatorRequest,
  type FindCoordinatorResponse,
} from "@odradek/protocol/messages/find_coordinator";
import { Refusal } from "@odradek/protocol/refusal";
import { refusedBy } from "../calls/refused.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import { COORDINATOR_KINDS } from "./coordinator_kinds.ts";
import { createdPlaceOf, type PlaceServices } from "./coordinator_place.ts";
import { mapInSlices } from "../calls/long_lists.ts";
import { addressOf, type NodeAddress } from "./nodes.ts";
import type { Services } from "./services.ts";

type FindCoordinatorServices = PlaceServices & Pick<Services, "clock" | "hooks">;
type CoordinatorAnswer = NonNullable<FindCoordinatorResponse["coordinators"]>[number];

/** Names the first version with several keys (KIP-699). */
const KEYS_SINCE = 4;
/** Names the first version that tells the type of the key. */
const TYPE_SINCE = 1;

export function findCoordinatorEndpoint(services: FindCoordinatorServices): Endpoint {
  return endpoint(FindCoordinator, {
    handle: (request, context) => handleFindCoordinator(services, request, context),
    refuse: (request, refusal) => {
      const { code } = refusal;
      const keys = request.coordinatorKeys;
      if (keys.length === 0) return single(none("", code, refusal.message));
      return { coordinators: keys.map((key) => none(key, code, refusal.message)) };
    },
  });
}

async function handleFindCoordinator(
  services: FindCoordinatorServices,
  request: FindCoordinatorRequest,
  context: RequestContext,
): Promise<FindCoordinatorResponse> {
  const keyType = context.version < TYPE_SINCE ? GROUPS.keyType : request.keyType;
  if (context.version < KEYS_SINCE) {
    return single(await find(services, { keyType, key: request.key }, context));
  }
  // All slices share one attempt to create the internal topic, which can take seconds to fail.
  let creating: Promise<Refusal | undefined> | undefined;
  const want: PlaceServices["creation"]["want"] = (name, caller) =>
    (creating ??= services.creation.want(name, caller));
  const { image, hooks, clock } = services;
  const once = { image, hooks, clock, creation: { want } };
  const coordinators = await mapInSlices(clock, request.coordinatorKeys, (key) =>
    find(once, { keyType, key }, context),
  );
  return { coordinators };
}

interface CoordinatorQuestion {
  readonly keyType: number;
  readonly key: string;
}

async function find(
  services: FindCoordinatorServices,
  { keyType, key }: CoordinatorQuestion,
  context: RequestContext,
): Promise<CoordinatorAnswer> {
  try {
    const node = await coordinatorOf(services, { keyType, key }, context);
    const { nodeId, host, port } = node;
    return { key, nodeId, host, port, errorCode: errors.NONE.code, errorMessage: "" };
  } catch (error) {
    const { refused, detail } = refusedBy(error);
    return none(key, errors[refused].code, detail ?? errors[refused].message);
  }
}

async function coordinatorOf(
  services: FindCoordinatorServices,
  { keyType, key }: CoordinatorQuestion,
  context: RequestContext,
): Promise<NodeAddress> {
  const kind = COORDINATOR_KINDS.find((one) => one.keyType === keyType);
  if (kind === undefined) {
    throw new Refusal("INVALID_REQUEST", `Unknown coordinator key type ${keyType}`);
  }
  const { lookup, topic } = kind;
  if (context.version < lookup.since) {
    const detail = `Coordinator key type ${keyType} needs version ${lookup.since} or later`;
    throw new Refusal("INVALID_REQUEST", detail);
  }
  if (!services.hooks.authorize(context, lookup.operation, lookup.resource(key))) {
    throw new Refusal(lookup.denial);
  }
  const hashed = lookup.normalize?.(key) ?? key;
  const { partition } = await createdPlaceOf(services, topic, { key: hashed, context });
  return leaderOf(services.image(), context, partition.leader);
}

function leaderOf(
  image: ClusterImage,
  { connection }: RequestContext,
  leader: number,
): NodeAddress {
  const node = addressOf(image, leader, connection);
  if (node === undefined) throw new Refusal("COORDINATOR_NOT_AVAILABLE");
  return node;
}

function none(key: string, errorCode: number, errorMessage: string): CoordinatorAnswer {
  return { key, nodeId: -1, host: "", port: -1, errorCode, errorMessage };
}

/** Says "NONE" where nothing is wrong, as Kafka did before it took several keys. */
function single({ key: _, ...found }: CoordinatorAnswer): FindCoordinatorResponse {
  return found.errorCode === errors.NONE.code ? { ...found, errorMessage: "NONE" } : found;
}
