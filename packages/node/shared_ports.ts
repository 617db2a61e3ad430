// Reserves ports that several threads bind with SO_REUSEPORT. The kernel lets any process of the
// same user join such a port, so two nodes that start together would silently share its clients.
// The reservation is an abstract Unix socket: like the port, it belongs to the network namespace
// and disappears with the process.

import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { type Address, addressText, Fault } from "@odradek/base";
import { withListenerRemedy } from "@odradek/network/sockets/listen_failure";

export interface PortUse {
  /** The listener's name. */
  readonly name: string;
  readonly address: Address;
  readonly shared: boolean;
}

/** Reserves the shared ports until disposal. Throws Fault "in use" if another node has one. */
export async function reserveSharedPorts(uses: readonly PortUse[]): Promise<Disposable> {
  const servers: Server[] = [];
  const release = (): void => {
    for (const server of servers) server.close();
  };
  for (const { name, address } of uses.filter(({ shared }) => shared)) {
    const server = createServer((socket) => socket.destroy()).unref();
    servers.push(server);
    try {
      await once(server.listen(socketName(address)), "listening");
      // A failed accept does not affect the reservation.
      server.on("error", () => undefined);
    } catch (cause) {
      // Where a sandbox forbids Unix sockets, only the check at the start protects the port.
      if ((cause as NodeJS.ErrnoException).code !== "EADDRINUSE") continue;
      release();
      const message = `Cannot listen on ${addressText(address)}: the port is in use`;
      throw withListenerRemedy(new Fault("in use", message, { cause }), name);
    }
  }
  return { [Symbol.dispose]: release };
}

/** The kernel allows 107 bytes. */
function socketName({ host, port }: Address): string {
  return `\0odradek:${port}:${host}`.slice(0, 107);
}
