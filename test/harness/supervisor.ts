// Lets a shell command stop or restart a node of a test cluster, as it would through systemd.

import { watch } from "node:fs";
import type { TestCluster } from "./cluster.ts";

export interface Supervisor extends Disposable {
  /** A value for `--run`, with the placeholder `{id}`. It acts once per node. */
  command(action: "restart" | "stop"): string;
  /** Resolves when the requested actions are complete. */
  idle(): Promise<unknown>;
}

export function supervise(nodes: TestCluster): Supervisor {
  const seen = new Set<string>();
  let work: Promise<unknown> = Promise.resolve();
  const watcher = watch(nodes.folder, (_, name) => {
    const [file, action, id] = /^(restart|stop)-(\d)$/.exec(name ?? "") ?? [];
    if (file === undefined || seen.has(file)) return;
    seen.add(file);
    work = work.then(() => nodes.stop(Number(id)));
    if (action === "restart") work = work.then(() => nodes.start(Number(id)));
  });
  return {
    command: (action) => `touch ${nodes.folder}/${action}-{id}`,
    idle: () => work,
    [Symbol.dispose]: () => watcher.close(),
  };
}
