// The logs of one node's replicas as its disk has them: read on as they grow, and read anew when
// something was cut or a process has ended.

import type { End, Machine, MachineWatcher, Program } from "../world/machine.ts";
import { DiskLog } from "./disk_log.ts";

/** Nothing that a process does to its files takes longer, on a disk however slow. */
const SETTLED_MS = 2000;
const CUTTING = new Set(["truncate", "remove", "rename"]);
const REPLICA_PATH = /^(\/[^/]+)\/([^/]+)/;

interface Kept {
  readonly log: DiskLog;
  /** Something was cut since it was read anew, or may be cut yet. */
  isUnsettled: boolean;
  /** Until then, monotonic ms. */
  unsettledUntilMs: number;
  /** Where it ended before power was lost, and after. */
  lost: { readonly endOffset: number; readonly leftEndOffset: number } | undefined;
}

export interface ReplicaLogsOptions {
  readonly now: () => number;
  readonly reread: (log: DiskLog) => void;
  readonly logDirs: readonly string[];
}

export class ReplicaLogs implements MachineWatcher {
  readonly #machine: Machine<Program>;
  readonly #now: () => number;
  /** Told of each log that is read anew. */
  readonly #reread: (log: DiskLog) => void;
  readonly #logs = new Map<string, Kept>();
  readonly #logDirs: readonly string[];
  /** The log directory in which each replica was last written. */
  readonly #homes = new Map<string, string>();

  constructor(
    machine: Machine<Program>,
    { now, reread, logDirs }: ReplicaLogsOptions,
  ) {
    this.#machine = machine;
    this.#now = now;
    this.#reread = reread;
    this.#logDirs = logDirs;
    machine.watchers.push(this);
  }

  /** Of `topic-partition`, as it is now. */
  log(name: string): DiskLog {
    const { log, isUnsettled } = this.#kept(name);
    if (isUnsettled || log.problem !== undefined) return this.reread(name);
    log.refresh();
    return log;
  }

  /** As it was before anything of it was cut lately, and with what has come since: cheap. */
  roughly(name: string): DiskLog {
    const { log } = this.#kept(name);
    log.refresh();
    return log;
  }

  reread(name: string): DiskLog {
    const kept = this.#kept(name);
    const { log, unsettledUntilMs } = kept;
    log.reread();
    this.#reread(log);
    kept.isUnsettled = this.#now() < unsettledUntilMs;
    return log;
  }

  /**
   * Where it ended when power was lost, as long as nothing has come to it since: until its node
   * fetches again, its leader goes by that. 0: nothing was lost, or it is known.
   */
  lostEndOffset(name: string): number {
    const { log, lost } = this.#kept(name);
    return lost?.leftEndOffset === log.endOffset ? lost.endOffset : 0;
  }

  /** The directory of a replica. Of two copies, the one that was last written counts. */
  pathOf(name: string): string | undefined {
    return [this.#homes.get(name) ?? [], this.#logDirs].flat()
      .map((directory) => `${directory}/${name}`)
      .find((path) => this.#machine.disk.find(path) !== undefined);
  }

  /** Call this after files were changed from outside of the node. */
  rereadAll(): void {
    for (const name of this.#logs.keys()) this.reread(name);
  }

  #kept(name: string): Kept {
    const known = this.#logs.get(name);
    if (known !== undefined) return known;
    const log = new DiskLog(this.#machine.disk, () => this.pathOf(name));
    const kept = { log, isUnsettled: false, unsettledUntilMs: 0, lost: undefined };
    this.#logs.set(name, kept);
    return kept;
  }

  operation(operation: string, path: string): void {
    const isAppend = operation === "write" && this.#logDirs.length > 1 && path.endsWith(".log");
    if (!isAppend && !CUTTING.has(operation)) return;
    const [, directory = "", name = ""] = REPLICA_PATH.exec(path) ?? [];
    if (isAppend && this.#homes.get(name) === directory) return;
    if (isAppend) this.#homes.set(name, directory);
    this.#unsettle(this.#logs.get(name));
  }

  ending(how: End): void {
    if (how === "power loss") for (const { log } of this.#logs.values()) log.refresh();
  }

  ended(how: End): void {
    for (const [name, one] of this.#logs) {
      if (how === "power loss") {
        const endOffset = Math.max(one.log.endOffset, this.lostEndOffset(name));
        one.lost = { endOffset, leftEndOffset: this.reread(name).endOffset };
      }
      this.#unsettle(one);
    }
  }

  #unsettle(one: Kept | undefined): void {
    if (one === undefined) return;
    one.isUnsettled = true;
    one.unsettledUntilMs = this.#now() + SETTLED_MS;
  }
}
