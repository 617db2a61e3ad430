// Fetch of the metadata log, by the other voters and by observers (KIP-595): the offset that is
// asked for acknowledges everything below it.

import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Refusal } from "@odradek/protocol/refusal";
import type { RaftFetchResponse, ReplicaKey } from "@odradek/raft";
import { decodeFetch, encodeFetchAnswer } from "../quorum/wire/fetch.ts";
import { checkClusterId } from "../quorum/wire/partition.ts";
import type { QuorumMember } from "./quorum_member.ts";

/**
 * Nobody follows itself: it is somebody else, unless this node looks for a leader at an address
 * that happens to be its own.
 */
function checkReplica({ id, directoryId }: ReplicaKey, member: QuorumMember): void {
  if (id !== member.nodeId) return;
  if (directoryId === member.directoryId && !member.leads()) return;
  const detail = `Another process has node id ${id}: give this one a different node.id`;
  throw new Refusal("DUPLICATE_BROKER_REGISTRATION", detail);
}

const NOTHING = new Uint8Array(0);

export function fetchEndpoint(member: QuorumMember, hooks: Hooks): Endpoint {
  /** Of connections whose end the member is told. */
  const signals = new WeakSet<AbortSignal>();
  const tellEnd = (signal: AbortSignal, replica: ReplicaKey): void => {
    if (signals.has(signal)) return;
    signals.add(signal);
    signal.addEventListener("abort", () => member.left(replica), { once: true });
  };
  return endpoint(Fetch, {
    isOfFollower: () => true,
    async handle(request, context) {
      if (!hooks.authorize(context, "ClusterAction", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      checkClusterId(request.clusterId, member.clusterId);
      const asked = decodeFetch(request, context.version);
      checkReplica(asked.replica, member);
      tellEnd(context.signal, asked.replica);
      const { signal } = context;
      // Who has not heard this leader yet is answered at once: until then it may elect another.
      const maxWaitMs = member.asked(asked.replica, signal) ? asked.maxWaitMs : 0;
      const { response, lease } = await member.serve({ ...asked, maxWaitMs }, request.maxBytes);
      if (response.refused === undefined) member.answered(signal, response.epoch);
      if (lease !== undefined) context.hold(lease);
      const logStartOffset = member.logStartOffset();
      const records = lease?.bytes ?? NOTHING;
      const known = member.known(response.leaderId);
      return encodeFetchAnswer(
        response as RaftFetchResponse,
        { ...known, records, logStartOffset },
      );
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, responses: [] }),
  });
}
