// A reactor as its broker calls it: the same whether a thread lies between them or not.

import { resolve } from "node:path";
import type { WatchedDirectory } from "@odradek/log/watch/directory_operations";
import { DiskWatch, type WatchedReactor } from "@odradek/log/watch/disk_watch";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { LogDirectory } from "../directories/log_directories.ts";
import type { Reactor } from "./reactor.ts";
import type { ReactorHandle } from "./reactor_handle.ts";

/** What a node needs of a reactor. */
export type HostedReactor = Pick<
  Reactor,
  | "follow"
  | "restore"
  | "listen"
  | "checkpoints"
  | "checkpointMark"
  | "closedLogs"
  | "suspendMoves"
  | "resumeMoves"
  | "stopListening"
  | "stop"
  | "partitions"
  | "bugs"
> &
  Partial<Pick<Reactor, "registryLink" | "startFrom">>;

/** The watch that a host puts around the Files and Jobs ports of its reactor. */
export function reactorDiskWatch(
  watched: readonly WatchedDirectory[],
  { node, ...reactor }: Omit<WatchedReactor, "awaitsSyncs"> & { readonly node: NodeConfig },
): DiskWatch {
  const logDirectories = watched.filter(({ path }) =>
    node.logDirs.some((dir) => resolve(dir) === resolve(path)),
  );
  return new DiskWatch(logDirectories, { ...reactor, awaitsSyncs: node.fsync.kind !== "kafka" });
}

/** `directories`: in the order in which the broker knows them. */
export function handleOf(
  reactor: HostedReactor,
  directories: readonly LogDirectory[],
  disks: Pick<DiskWatch, "abortHung">,
): ReactorHandle {
  return {
    listen: (places, inherited) => reactor.listen(places, inherited),
    checkpoints: () => Promise.all(directories.map((one) => reactor.checkpoints(one))),
    checkpointMark: async () => {
      disks.abortHung();
      return reactor.checkpointMark();
    },
    closedLogs: async () => directories.map((one) => reactor.closedLogs(one)),
    suspendMoves: () => reactor.suspendMoves(),
    resumeMoves: async () => reactor.resumeMoves(),
    stopListening: () => reactor.stopListening(),
    stop: () => reactor.stop(),
  };
}
