// Nodes with both roles and a dynamic quorum, as processes on this machine.

import { waitUntil } from "@odradek/operations/operation";
import { connect } from "@odradek/client";
import { healthyVoters } from "@odradek/operations/health/can_stop";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { ClusterNodes } from "../cluster_nodes.ts";
import { freePorts, temporaryFolder } from "../../harness/processes.ts";

const CONTROLLER_PORT_OFFSET = 10;

export class DynamicNodes extends ClusterNodes {
  /** Starts the nodes 1 to `count`. */
  static async start(count: number): Promise<DynamicNodes> {
    const first = await freePorts(count);
    const places = new Map(
      Array.from({ length: count }, (_, i) => {
        return [i + 1, { port: first + i, controllerPort: first + i + CONTROLLER_PORT_OFFSET }];
      }),
    );
    const controllers = [...places.values()].map((place) => `127.0.0.1:${place.controllerPort}`);
    const overrides = [
      "controller.quorum.voters=",
      `controller.quorum.bootstrap.servers=${controllers.join(",")}`,
      "controller.quorum.auto.join.enable=true",
      "odradek.format.quorum.enable=true",
      "min.insync.replicas=2",
    ];
    const nodes = new DynamicNodes({ folder: await temporaryFolder("dynamic"), places, overrides });
    try {
      await nodes.restartAll();
      await nodes.untilHealthy(count);
    } catch (error) {
      await nodes[Symbol.asyncDispose]();
      throw error;
    }
    return nodes;
  }

  /** Waits until `count` voters have caught up and all replicas are in sync. */
  async untilHealthy(count: number): Promise<void> {
    await using cluster = connect(this.addresses);
    const isHealthy = async (): Promise<true | undefined> => {
      const snapshot = await readSnapshot(cluster, { withSizes: false });
      const isInSync = snapshot.partitions.every((one) => one.isr.length === one.replicas.length);
      return (isInSync && healthyVoters(snapshot).length === count) || undefined;
    };
    const context = { cluster, signal: new AbortController().signal };
    await waitUntil(context, isHealthy, { timeoutMs: 120_000 });
  }
}
