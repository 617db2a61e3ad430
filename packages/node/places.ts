// Tries the addresses of a node before anything else is started. So a port in use causes a clear
// error, and no part of the node has to be stopped again.

import type { Address, Transport } from "@odradek/base";
import type { ListenerPlace } from "@odradek/broker";
import type { ControllerPlace } from "@odradek/controller";
import { bindAddress, type ListenerConfig, type NodeConfig } from "@odradek/metadata/configs/mod";
import { withListenerRemedy } from "@odradek/network/sockets/listen_failure";

export interface Places {
  readonly brokers: readonly ListenerPlace[];
  readonly controllers: readonly ControllerPlace[];
  /** The advertised addresses, by listener. */
  readonly advertised: readonly (ListenerConfig & { readonly port: number })[];
}

/**
 * Binds every address and releases it again. Unlike reactors, it does not share the ports, so that
 * it notices another node of the same user. Throws Fault, with the remedy, if an address is taken.
 */
export async function findPlaces(
  node: NodeConfig,
  transport: Transport,
  reactors: number,
): Promise<Places> {
  const bound = new Map<string, Address>();
  for (const listener of node.listeners) {
    bound.set(listener.name, await tryAddress(transport, bindAddress(listener, node)));
  }
  const advertisedPort = ({ name, port }: ListenerConfig): number =>
    port === 0 ? bound.get(name)?.port ?? 0 : port;
  const advertised = node.advertised.map((one) => ({ ...one, port: advertisedPort(one) }));
  const place = ({ name, protocol }: ListenerConfig) => ({
    name,
    securityProtocol: protocol,
    address: bound.get(name) as Address,
  });
  return {
    brokers: node.listeners.filter((one) => !one.isController)
      .map((one) => ({ ...place(one), shared: reactors > 1 })),
    controllers: node.listeners.filter((one) => one.isController).map((one) => ({
      ...place(one),
      advertised: advertised.find(({ name }) => name === one.name) ??
        (bound.get(one.name) as Address),
    })),
    advertised: advertised.filter((one) => !one.isController),
  };
}

async function tryAddress(
  transport: Transport,
  { name, host, port }: ListenerConfig,
): Promise<Address> {
  try {
    const listening = await transport.listen({ host, port }, (socket) => socket.destroy());
    await listening.close();
    return listening.address;
  } catch (error) {
    throw withListenerRemedy(error, name);
  }
}
