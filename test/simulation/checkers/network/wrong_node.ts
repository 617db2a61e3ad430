// A connection that has reached the wrong node carries no request for the intended one.

import { FrameCutter } from "@odradek/network/frames";
import type { SocketObserver } from "@odradek/network/testing/memory_sockets";
import { apiName } from "@odradek/protocol/apis";
import { Reader } from "@odradek/protocol/wire/reader";
import type { World } from "../../world/world.ts";

export interface MisroutedConnection {
  readonly client: string;
  /** The intended host. */
  readonly from: string;
  readonly to: string;
  readonly port: number;
  readonly isForeign: boolean;
}

const CONTROLLER_PORT = 9093;
const FRAME_BYTES_MAX = 1 << 30;
/** Requests for one particular broker. A bootstrap connection may send others to any broker. */
const ROUTED: ReadonlySet<string> = new Set([
  ...["Produce", "Fetch", "ListOffsets", "OffsetForLeaderEpoch", "DeleteRecords"],
  ...["JoinGroup", "Heartbeat", "ConsumerGroupHeartbeat", "OffsetCommit", "OffsetFetch"],
  ...["AddPartitionsToTxn", "TxnOffsetCommit", "EndTxn", "WriteTxnMarkers"],
]);

export function watchMisrouted(world: World, connection: MisroutedConnection): SocketObserver {
  const { client, from, to, port, isForeign } = connection;
  return observeRequests((api) => {
    const message = () => `${client} sent ${api} for ${from}:${port} to ${to}`;
    world.expect(isHarmless(api, port, isForeign), "wrong_node", message);
  });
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
