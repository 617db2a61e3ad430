// Runs the quorum's replica and the reactors on the current thread, for simulations, and for
// programs that embed a node without threads.

import { assert, type Socket } from "@odradek/base";
import type { ReactorHandle } from "@odradek/broker";
import { handleOf, type HostedReactor } from "@odradek/broker/reactors/handle";
import type { MetadataFollower } from "@odradek/controller/controller";
import { MetadataReplica } from "@odradek/controller/metadata_replica";
import { DiskWatch } from "@odradek/log/watch/disk_watch";
import { LogLevels } from "@odradek/network";
import type { Crossing } from "./one_thread/local_port.ts";
import { type LocalReactor, localReactors } from "./one_thread/local_reactors.ts";
import type { OneThreadOptions } from "./one_thread/options.ts";
import type { NodeThreads } from "./parts.ts";

export type { Crossing, OneThreadOptions };

export class OneThread implements NodeThreads {
  /** Empty if the node is no broker. */
  readonly hosted: HostedReactor[] = [];
  readonly reactors: ReactorHandle[] = [];
  readonly spares: NodeThreads["spares"];
  readonly quorum = { start: () => this.#start(), stop: () => this.replica.stop() };
  readonly #options: OneThreadOptions;
  readonly #followers: MetadataFollower[] = [];
  /** The end of the metadata that has been sent to the followers. */
  #fedEndOffset = 0;
  #replica: MetadataReplica | undefined;

  constructor(options: OneThreadOptions) {
    this.#options = options;
    const { node, follower, reactors = 1 } = options;
    this.#followers.push({
      follow: (_, endOffset) => void (this.#fedEndOffset = endOffset),
      restore: ({ endOffset }) => void (this.#fedEndOffset = endOffset),
    });
    if (follower !== undefined) this.#followers.push(follower);
    const local = localReactors({
      ...options,
      reactors: node.roles.broker ? reactors : 0,
      connectController: () => this.connectController(),
      fedEndOffset: () => this.#fedEndOffset,
    });
    const spares = local.splice(options.progress.reactorsInUse);
    for (const reactor of this.#create(local)) this.follow(reactor);
    this.spares = this.#sparesOf(spares);
  }

  #create(makers: readonly (() => LocalReactor)[]): HostedReactor[] {
    return makers.map((make) => {
      const local = make();
      this.hosted.push(local.reactor);
      this.reactors.push(this.#crossed(local));
      return local.reactor;
    });
  }

  #sparesOf(makers: readonly (() => LocalReactor)[]): NodeThreads["spares"] {
    const created = Promise.withResolvers<readonly HostedReactor[]>();
    return {
      load: async () => {
        for (const i of makers.keys()) {
          this.follow({
            follow: (...batches) => void created.promise.then((all) => all[i]?.follow(...batches)),
            restore: (snapshot) => void created.promise.then((all) => all[i]?.restore(snapshot)),
          });
        }
        return this.#fedEndOffset;
      },
      create: (metadata) => {
        const reactors = this.#create(makers);
        for (const one of reactors) one.startFrom?.(metadata);
        created.resolve(reactors);
      },
    };
  }

  /** This node's replica of the quorum, once it has started. */
  get replica(): MetadataReplica {
    assert(this.#replica !== undefined, "The quorum has been started");
    return this.#replica;
  }

  follow(follower: MetadataFollower): void {
    const cross = this.#options.crossing();
    this.#followers.push({
      follow: (bytes, endOffset) => cross(() => follower.follow(bytes, endOffset)),
      restore: (snapshot) => cross(() => follower.restore(snapshot)),
    });
  }

  connectController(): Promise<Socket> {
    const { connection, crossing } = this.#options;
    const [near, far] = connection(crossing());
    this.#replica?.accept(far);
    return Promise.resolve(near);
  }

  async #start(): Promise<void> {
    const { node, prepared, ports, logger, counters, fetchMaxWaitMs, fatal } = this.#options;
    const { clusterId, opened, places } = prepared;
    const { directory, wasClean } = opened.metadata;
    this.#replica = await MetadataReplica.open(
      {
        ...ports,
        files: new DiskWatch(prepared.watched).files(ports.files),
        node,
        clusterId,
        metadataLogDir: directory.path,
        directoryId: directory.directoryId,
        wasClean,
        logger,
        loggers: LogLevels.of(["quorum"], "info"),
        ...(counters && { counters }),
        ...(fetchMaxWaitMs !== undefined && { fetchMaxWaitMs }),
        followers: this.#followers,
        fatal,
      },
      places.controllers,
    );
    await this.#replica.start(places.controllers);
  }

  /** A handle whose calls arrive through a crossing. */
  #crossed({ reactor, disks, unlink }: LocalReactor): ReactorHandle {
    const handle = handleOf(reactor, this.#options.prepared.opened.logs, disks);
    const cross = this.#options.crossing();
    const call = <Result>(action: () => Promise<Result>): Promise<Result> =>
      new Promise<void>(cross).then(action);
    return {
      listen: (...args) => call(() => handle.listen(...args)),
      checkpoints: () => call(() => handle.checkpoints()),
      checkpointMark: () => call(() => handle.checkpointMark()),
      closedLogs: () => call(() => handle.closedLogs()),
      suspendMoves: () => call(() => handle.suspendMoves()),
      resumeMoves: () => call(() => handle.resumeMoves()),
      stopListening: () => call(() => handle.stopListening()),
      stop: () => call(() => handle.stop()).finally(unlink),
    };
  }
}
