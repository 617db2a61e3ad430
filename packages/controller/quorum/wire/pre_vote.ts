// Replaces the pre-vote (KIP-996) for a voter that lacks it, such as Kafka 3.9, which would take it
// for a real vote. An anonymous Fetch changes nothing, and shows which leader the voter follows.

import { Fault, NO_NODE, type NodeId, ZERO_UUID } from "@odradek/base";
import type {
  RaftFetchRequest,
  RaftResponse,
  RaftVoteRequest,
  RaftVoteResponse,
} from "@odradek/raft";

/** Throws Fault if the node does not respond. */
export type ProbeReplica = (to: NodeId, request: RaftFetchRequest) => Promise<RaftResponse>;

/** Grants the pre-vote unless the voter is in a later epoch, or its leader still leads. */
export async function emulatePreVote(
  { voter, candidate, epoch, log }: RaftVoteRequest,
  probe: ProbeReplica,
): Promise<RaftVoteResponse> {
  const fetch: RaftFetchRequest = {
    type: "fetch",
    epoch,
    replica: { id: NO_NODE, directoryId: ZERO_UUID },
    fetchOffset: log.endOffset,
    lastFetchedEpoch: log.epoch,
    highWatermark: undefined,
    maxWaitMs: 0,
  };
  const leads = async (id: NodeId): Promise<boolean> => {
    try {
      return (await probe(id, fetch)).refused === undefined;
    } catch (error) {
      if (error instanceof Fault) return false;
      throw error;
    }
  };
  const known = await probe(voter.id, fetch);
  const followsOther =
    known.epoch === epoch && ![NO_NODE, voter.id, candidate.id].includes(known.leaderId);
  const hasLeader = known.refused === undefined || (followsOther && (await leads(known.leaderId)));
  const granted = known.epoch <= epoch && !hasLeader;
  // A leader that is gone is left out, or a candidate without a leader would begin to follow it.
  const leaderId = granted ? NO_NODE : known.leaderId;
  return { type: "vote", epoch: Math.max(epoch, known.epoch) as typeof epoch, leaderId, granted };
}
