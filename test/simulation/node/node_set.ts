// Builds the machines of a cluster of real nodes with a static quorum. They start powered off.

import type { Address } from "@odradek/base";
import type { Logger } from "@odradek/network";
import { transcriptLogger } from "../world/log_lines.ts";
import { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import { type NodeOptions, type SimulatedNode, startNode } from "./composition.ts";
import { type Properties, propertiesText } from "./properties.ts";

export const CLUSTER_ID = "AAAAAAAAQACAAAAAAAAAAQ";
const PORT = 9092;

export interface NodeSetOptions {
  /** The broker ids, or a number of brokers with ids from 1. */
  readonly brokers: readonly number[] | number;
  /** The ids of dedicated controllers. Default: every broker is also a controller. */
  readonly controllers?: readonly number[];
  /** Default: "node". */
  readonly hostPrefix?: string | undefined;
  /** Overrides the configuration of a node; called at each start. */
  readonly propertiesOf: (id: number) => Properties;
  readonly hooksOf?: (
    id: number,
  ) => Pick<NodeOptions, "follower" | "onRelease" | "tiered" | "interpose">;
  /** Replaces log levels of the transcript's logger. */
  readonly logger?: Partial<Logger>;
}

export class NodeSet {
  /** The node ids in the order of `machines`. */
  readonly ids: readonly number[];
  readonly machines: readonly Machine<SimulatedNode>[];
  /** The client listeners of the brokers. */
  readonly addresses: readonly Address[];

  constructor(world: World, options: NodeSetOptions) {
    const { brokers: given, controllers, hostPrefix = "node", propertiesOf, hooksOf } = options;
    const brokers =
      typeof given === "number" ? Array.from({ length: given }, (_, i) => i + 1) : given;
    const voters = controllers ?? brokers;
    const hostOf = (id: number): string => `${hostPrefix}-${id}`;
    const controllerPort = controllers === undefined ? PORT + 1 : PORT;
    const configOf = (id: number): Properties => {
      const listenerByRole = {
        ...(brokers.includes(id) && { broker: `PLAINTEXT://${hostOf(id)}:${PORT}` }),
        ...(voters.includes(id) && { controller: `CONTROLLER://${hostOf(id)}:${controllerPort}` }),
      };
      return {
        "node.id": id,
        "process.roles": Object.keys(listenerByRole),
        listeners: Object.values(listenerByRole),
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": voters.map((one) => `${one}@${hostOf(one)}:${controllerPort}`),
        "cluster.id": CLUSTER_ID,
        "log.dirs": "/data",
        ...propertiesOf(id),
      };
    };
    this.ids = [...(controllers ?? []), ...brokers];
    this.addresses = brokers.map((id) => ({ host: hostOf(id), port: PORT }));
    this.machines = this.ids.map(
      (id) =>
        new Machine({
          world,
          name: hostOf(id),
          start: (process, fatal) => {
            const logger = { ...transcriptLogger(world, process), ...options.logger };
            const properties = propertiesText(configOf(id));
            return startNode(process, { properties, logger, fatal, ...hooksOf?.(id) });
          },
        }),
    );
  }

  get areServing(): boolean {
    return this.machines.every(({ program }) => program !== undefined);
  }
}
