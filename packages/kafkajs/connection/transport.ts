// Connects as `ssl` and `socketFactory` say. Without them the client connects by itself.

import net from "node:net";
import tls from "node:tls";
import { type Address, type Socket, type Transport, Unreached } from "@odradek/base";
import { reviewServerChain } from "@odradek/network/security/tls/trust/node_client";
import { adoptStream, tcpTransport } from "@odradek/network/transport";
import type { ISocketFactory, KafkaConfig } from "../types/kafka.ts";

/** After so long without a byte the system asks whether the broker is still there. */
const KEEP_ALIVE_MS = 60_000;

export function transportOf({
  ssl,
  socketFactory,
}: Pick<KafkaConfig, "ssl" | "socketFactory">): Pick<Transport, "connect"> {
  if (!ssl && socketFactory === undefined) return tcpTransport();
  const factory = socketFactory ?? plainOrTlsSockets;
  return { connect: (address, signal) => connectBy(factory, { address, ssl, signal }) };
}

/** Programs make their own factories of it. */
export const plainOrTlsSockets: ISocketFactory = ({ host, port, ssl, onConnect }) => {
  const name = net.isIP(host) === 0 ? { servername: host } : {};
  const socket = ssl
    ? tls.connect({ host, port, ...name, ...ssl }, onConnect)
    : net.connect({ host, port }, onConnect);
  if (ssl) reviewServerChain(socket as tls.TLSSocket, ssl);
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  return socket;
};

interface Connecting {
  readonly address: Address;
  readonly ssl: KafkaConfig["ssl"];
  readonly signal: AbortSignal | undefined;
}

function connectBy(factory: ISocketFactory, { address, ssl, signal }: Connecting): Promise<Socket> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) return reject(signal.reason);
    const options = ssl === true ? {} : ssl || undefined;
    const failed = (cause: NodeJS.ErrnoException): void => {
      const text = cause.code ?? cause.message;
      reject(new Unreached(address, "other", { text, cause }));
    };
    const stop = (): void => {
      socket.destroy();
      reject(signal?.reason);
    };
    const connected = (): void => {
      signal?.removeEventListener("abort", stop);
      socket.off("error", failed);
      resolve(adoptStream(socket, address));
    };
    // A factory may call back before it returns.
    const socket = factory({
      ...address,
      ssl: options as tls.ConnectionOptions,
      onConnect: () => void Promise.resolve().then(connected),
    });
    socket.once("error", failed);
    signal?.addEventListener("abort", stop, { once: true });
  });
}
