// Connections of a reactor to its own broker. As the coordinator of transactions a broker asks the
// leaders of partitions, and they ask it, and often both are the same broker. Such requests pass by
// the system's sockets, the bounds on clients, TLS and logins: their sender is the broker itself.

import { type Clock, Fault, type Socket } from "@odradek/base";
import { type NodeConfig, requestLimits, silenceMsMax } from "@odradek/metadata/configs/mod";
import { type Dispatch, Listener, localSockets, type Logger, THIS_BROKER } from "@odradek/network";

export interface SelfConnectionsOptions {
  readonly node: NodeConfig;
  readonly dispatch: Dispatch;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class SelfConnections {
  readonly #listener: Listener;
  #isOpen = false;

  constructor({ node, ...options }: SelfConnectionsOptions) {
    const { config, interBrokerListener: name = "local" } = node;
    this.#listener = new Listener({
      ...options,
      name,
      securityProtocol: "PLAINTEXT",
      principal: THIS_BROKER,
      limits: requestLimits(config),
      idleMsMax: silenceMsMax(config),
    });
  }

  /** From now on the broker answers itself. */
  open(): void {
    this.#isOpen = true;
  }

  /** Throws Fault "network" while the broker does not listen. */
  connect(): Socket {
    if (!this.#isOpen) throw new Fault("network", "This broker is not listening");
    const [near, far] = localSockets();
    this.#listener.accept(far);
    return near;
  }

  /** Takes no more connections, and answers what was asked. */
  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#listener.close();
  }

  destroy(): void {
    this.#listener.destroy();
  }
}
