// Connects to a controller, and verifies its cluster. Not every controller checks the ids in
// ApiVersions, but all check the cluster id of a Fetch, which needs no further ACL.

import { type Address, epoch, NO_NODE, offset, ZERO_UUID } from "@odradek/base";
import {
  dial,
  type DialOptions,
  type ExpectedNode,
  type NodePeer,
  WrongNode,
} from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Refusal } from "@odradek/protocol/refusal";
import type { RaftFetchRequest } from "@odradek/raft";
import { encodeFetch } from "../wire/fetch.ts";

export interface ControllerDialOptions extends DialOptions {
  readonly expected: ExpectedNode;
  readonly timeoutMs: number;
}

/** An anonymous Fetch, which changes nothing. */
const PROBE: RaftFetchRequest = {
  type: "fetch",
  epoch: epoch(0),
  replica: { id: NO_NODE, directoryId: ZERO_UUID },
  fetchOffset: offset(0),
  lastFetchedEpoch: epoch(0),
  highWatermark: undefined,
  maxWaitMs: 0,
};

/**
 * Connects for Raft requests, which carry the cluster id. Throws as `dial`, but Refusal
 * INCONSISTENT_CLUSTER_ID for another cluster, so that a misconfigured node exits at startup.
 */
export async function dialVoter(
  address: Address,
  options: ControllerDialOptions,
): Promise<NodePeer> {
  try {
    return await dial(address, options);
  } catch (error) {
    if (!(error instanceof WrongNode)) throw error;
    // REBOOTSTRAP_REQUIRED does not say which of the two ids differs.
    const isForeign = await dial(address, { ...options, expected: undefined })
      .then((peer) => probeIsForeign(peer, options).finally(() => peer.destroy()))
      .catch(() => false);
    throw isForeign ? new Refusal("INCONSISTENT_CLUSTER_ID") : error;
  }
}

/** Connects for heartbeats and forwarded requests, which have no cluster id. Throws as `dial`. */
export async function dialForRelay(
  address: Address,
  options: ControllerDialOptions,
): Promise<NodePeer> {
  const peer = await dial(address, options);
  try {
    if (!(await probeIsForeign(peer, options))) return peer;
    const error = new WrongNode(address, options.expected, "that node belongs to another cluster");
    options.reportWrongNode?.(error);
    throw error;
  } catch (error) {
    peer.destroy();
    throw error;
  }
}

/** Whether a controller's response says that it belongs to another cluster. */
export function isFromOtherCluster(response: unknown): boolean {
  return (response as { errorCode?: number }).errorCode === errors.INCONSISTENT_CLUSTER_ID.code;
}

async function probeIsForeign(peer: NodePeer, options: ControllerDialOptions): Promise<boolean> {
  const body = encodeFetch(PROBE, { clusterId: options.expected.clusterId, fetchBytesMax: 1 });
  return isFromOtherCluster(await peer.ask(Fetch, { version: 18, body }, options));
}
