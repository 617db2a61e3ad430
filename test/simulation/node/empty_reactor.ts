// Stands where a reactor does in nodes of which only the control plane is looked at: it listens,
// tells which broker it is, and has applied whatever it is told.

import type { ReactorHandle } from "@odradek/broker/reactors/reactor_handle";
import type { LogDirectory } from "@odradek/broker/directories/log_directories";
import type { HostedReactor } from "@odradek/broker/reactors/handle";
import type { ReactorOptions } from "@odradek/broker/reactors/reactor_options";
import type { Replica } from "@odradek/broker/replica/replica";
import { describeClusterEndpoint } from "@odradek/broker/requests/describe_cluster";
import { describeConfigsEndpoint } from "@odradek/broker/requests/describe_configs";
import type { MetadataFollower } from "@odradek/controller/controller";
import type { CheckpointLines } from "@odradek/log";
import { EMPTY_IMAGE } from "@odradek/metadata";
import { allowAll, Dispatch, Listener } from "@odradek/network";

type Places = Parameters<ReactorHandle["listen"]>[0];

export class EmptyReactor implements HostedReactor {
  readonly #options: ReactorOptions;
  readonly #dispatch: Dispatch;
  readonly #listeners: Listener[] = [];
  readonly partitions: readonly Replica[] = [];

  constructor(options: ReactorOptions) {
    const { broker: { node, clusterId }, ports, main: { fatal }, diagnostics } = options;
    const { nodeId, config } = node;
    const { logger } = diagnostics;
    const asked = { nodeId, clusterId, config, image: () => EMPTY_IMAGE, hooks: allowAll };
    const services = { ...ports, ...diagnostics, ...asked };
    this.#options = options;
    const endpoints = [describeClusterEndpoint(services), describeConfigsEndpoint(services)];
    this.#dispatch = new Dispatch({ endpoints, hooks: allowAll, logger, fatal });
  }

  get bugs(): number {
    return this.#dispatch.bugs;
  }

  follow(_bytes: Uint8Array, endOffset: number): void {
    this.#options.shared.applied(endOffset);
  }

  restore({ endOffset }: Parameters<MetadataFollower["restore"]>[0]): void {
    this.#options.shared.applied(endOffset);
  }

  async listen(places: Places): Promise<void> {
    const { ports: { transport, clock }, diagnostics: { logger } } = this.#options;
    for (const { name, address } of places) {
      const listener = new Listener({
        name,
        securityProtocol: "PLAINTEXT",
        dispatch: this.#dispatch,
        limits: { requestBytesMax: 1_000_000 },
        idleMsMax: 600_000,
        clock,
        logger,
      });
      await listener.listen(transport, address);
      this.#listeners.push(listener);
    }
  }

  checkpoints(_directory: LogDirectory): Promise<CheckpointLines> {
    const lines = { recoveryPoints: "", logStarts: "", highWatermarks: "", compactedTo: "" };
    return Promise.resolve(lines);
  }

  closedLogs(_directory: LogDirectory): string {
    return "";
  }

  checkpointMark(): number {
    return 0;
  }

  async suspendMoves(): Promise<void> {}

  resumeMoves(): void {}

  async stopListening(): Promise<void> {
    await Promise.all(this.#listeners.map((one) => one.close()));
  }

  stop(): Promise<void> {
    for (const listener of this.#listeners) listener.destroy();
    return Promise.resolve();
  }
}
