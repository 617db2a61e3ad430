// Makes the nodes of a simulated cluster look like those of an older Kafka release to each other:
// ApiVersions responses are lowered on the wire, and every request is noted with its version.

import type { Socket } from "@odradek/base";
import { FrameCutter } from "@odradek/network/frames";
import type { SimulatedNetwork } from "@odradek/network/testing/simulated_network";
import { type ApiName, apiName } from "@odradek/protocol/apis";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";

/** The highest version by API, where it is lower than in Kafka 4.4; -1: the API is missing. */
export type NewestVersions = Readonly<Partial<Record<ApiName, number>>>;

const KAFKA_4_1: NewestVersions = {
  AddRaftVoter: 0,
  ApiVersions: 4,
  BrokerHeartbeat: 1,
  ListOffsets: 10,
  ReadShareGroupStateSummary: 0,
  UnregisterController: -1,
  WriteShareGroupState: 0,
  WriteTxnMarkers: 1,
};
const KAFKA_4_0 = { ...KAFKA_4_1, AlterPartitionReassignments: 0, Fetch: 17, Produce: 12 };
const KAFKA_3_9 = {
  ...KAFKA_4_0,
  EndTxn: 4,
  ListOffsets: 9,
  Produce: 11,
  UpdateFeatures: 1,
  Vote: 1,
};

export const KAFKA_RELEASES: Readonly<Record<string, NewestVersions>> = {
  "3.9": KAFKA_3_9,
  "4.0": KAFKA_4_0,
  "4.1": KAFKA_4_1,
};

/** The size field and the correlation id. */
const RESPONSE_HEADER_BYTES = 8;

/** Affects the nodes that start afterwards. Returns their requests to each other, as `Fetch 17`. */
export function limitVersions(network: SimulatedNetwork, newest: NewestVersions): Set<string> {
  const sent = new Set<string>();
  const transportOf = network.transport.bind(network);
  network.transport = (owner) => {
    const transport = transportOf(owner);
    if (owner === "client") return transport;
    const connect: typeof transport.connect = async (address, signal) =>
      intercept(await transport.connect(address, signal), newest, sent);
    return { ...transport, connect };
  };
  return sent;
}

function intercept(socket: Socket, newest: NewestVersions, sent: Set<string>): Socket {
  const [write, receive] = [socket.write.bind(socket), socket.receive.bind(socket)];
  /** The version of each ApiVersions request, by correlation id. */
  const pending = new Map<number, number>();
  socket.write = (parts, leases) => {
    const request = Buffer.concat(parts);
    const [key, version] = [request.readInt16BE(4), request.readInt16BE(6)];
    // Every node rejects a newer ApiVersions with UNSUPPORTED_VERSION, and keeps the connection.
    if (key === ApiVersions.key && version > (newest.ApiVersions ?? Infinity)) {
      request.writeInt16BE(ApiVersions.versions[1] + 1, 6);
      return write([request], leases);
    }
    sent.add(`${apiName(key)} ${version}`);
    if (key === ApiVersions.key) pending.set(request.readInt32BE(8), version);
    return write(parts, leases);
  };
  socket.receive = (receiver) => {
    const cutter = new FrameCutter(1 << 30, undefined, { isGiven: true });
    const deliver = (frame: Uint8Array): void => {
      const correlationId = Buffer.from(frame.subarray(0, 4)).readInt32BE();
      const version = pending.get(correlationId);
      const body =
        version === undefined ? frame.subarray(4) : lowered(frame.subarray(4), version, newest);
      const header = Buffer.alloc(RESPONSE_HEADER_BYTES);
      header.writeInt32BE(body.length + 4);
      header.writeInt32BE(correlationId, 4);
      receiver.received(new Uint8Array(Buffer.concat([header, body])));
    };
    receive({
      received: (bytes) => cutter.feed(bytes, deliver),
      drained: () => receiver.drained(),
      ended: (cause) => receiver.ended(cause),
    });
  };
  return socket;
}

function lowered(body: Uint8Array, version: number, newest: NewestVersions): Uint8Array {
  const response = ApiVersions.response.decode(body, version);
  const apiKeys = response.apiKeys
    .map((one) => {
      const max = newest[apiName(one.apiKey) as ApiName] ?? one.maxVersion;
      return { ...one, maxVersion: Math.min(max, one.maxVersion) };
    })
    .filter(({ maxVersion }) => maxVersion >= 0);
  return ApiVersions.response.encode({ ...response, apiKeys }, version);
}
