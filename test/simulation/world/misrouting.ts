// A stale DNS record: new connections to one host reach another. The checker "wrong_node" watches
// these connections for as long as they stay open.

import { FrameCutter } from "@odradek/network/frames";
import type { SocketObserver } from "@odradek/network/testing/memory_sockets";
import { apiName } from "@odradek/protocol/apis";
import { Reader } from "@odradek/protocol/wire/reader";
import type { World } from "./world.ts";

export interface Misrouting {
  readonly from: string;
  readonly to: string;
  /** Whether `to` belongs to another cluster. */
  readonly isForeign: boolean;
  /** Whether a process has the stale record. */
  readonly affects: (client: string) => boolean;
}

const CONTROLLER_PORT = 9093;
const FRAME_BYTES_MAX = 1 << 30;
/** Requests for one particular broker. A bootstrap connection may send others to any broker. */
const ROUTED: ReadonlySet<string> = new Set([
  ...["Produce", "Fetch", "ListOffsets", "OffsetForLeaderEpoch", "DeleteRecords"],
  ...["JoinGroup", "Heartbeat", "ConsumerGroupHeartbeat", "OffsetCommit", "OffsetFetch"],
  ...["AddPartitionsToTxn", "TxnOffsetCommit", "EndTxn", "WriteTxnMarkers"],
]);

/** Cuts the connections to `from`, and redirects new ones until the returned function is called. */
export function misroute(world: World, { from, to, isForeign, affects }: Misrouting): () => void {
  const { network } = world;
  network.redirect = (client, { host, port }) => {
    if (host !== from || !affects(client)) return undefined;
    const observer = observeRequests((api) => {
      const message = () => `${client} sent ${api} for ${from}:${port} to ${to}`;
      world.expect(isHarmless(api, port, isForeign), "wrong_node", message);
    });
    return { address: { host: to, port }, observer };
  };
  network.cut(([client, server]) => server.startsWith(`${from}.`) && affects(client));
  return () => void (network.redirect = undefined);
}

function isHarmless(api: string, port: number, isForeign: boolean): boolean {
  if (api === "ApiVersions") return true;
  // These two verify the cluster id.
  if (port === CONTROLLER_PORT) return api === "Fetch";
  return isForeign ? api === "Metadata" : !ROUTED.has(api);
}

function observeRequests(received: (api: string) => void): SocketObserver {
  const frames = new FrameCutter(FRAME_BYTES_MAX);
  const take = (frame: Uint8Array): void => received(apiName(new Reader(frame).int16()));
  return {
    received: (bytes) => void frames.feed(bytes, take),
    sent: () => undefined,
    ended: () => undefined,
  };
}
