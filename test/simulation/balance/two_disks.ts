// A loaded cluster whose brokers have two log directories.

import { unwrap } from "@odradek/client";
import { topicNamed } from "@odradek/metadata";
import * as assert from "uvu/assert";
import { CONTROLLER } from "../scenarios/scripted_cluster.ts";
import { LoadedCluster, MB, TOPIC } from "./loaded_cluster.ts";

export const DIRS = ["/a", "/b"] as const;
export const other = (dir: string): string => (dir === "/a" ? "/b" : "/a");

export class TwoDisks extends LoadedCluster {
  static async start(seed: number, brokers: number[], settings = {}): Promise<TwoDisks> {
    const all = {
      "log.dirs": DIRS.join(),
      "metadata.log.dir": "/meta",
      "odradek.reactors": 1,
      "odradek.fsync": "always",
      "log.segment.delete.delay.ms": 100,
      "log.segment.bytes": MB,
      ...settings,
    };
    const nodes = new TwoDisks(seed, all, { brokers });
    for (const id of [CONTROLLER, ...brokers]) await nodes.start(id);
    return nodes;
  }

  /** Where broker 1 serves partition 0. */
  get home(): string {
    return this.replica(1, TOPIC)?.directory.path ?? "";
  }

  /** What the disks of a broker have of the topic, without the random parts of names. */
  entries(id = 1): string[] {
    return DIRS.flatMap((dir) => {
      const node = this.machine(id).disk.find(dir);
      const names = node?.kind === "directory" ? [...node.entries.keys()] : [];
      return names.filter((name) => name.includes(TOPIC)).map((name) => `${dir}/${name}`);
    }).map((path) => path.replace(/\.[0-9a-f]{32}/, ""));
  }

  async move(path: string, { node = 1, partition = 0 } = {}): Promise<string> {
    const move = { topic: TOPIC, partition, node, path };
    const outcome = (await this.run(this.cluster.admin.alterReplicaLogDirs([move]))).get(move);
    return outcome === true ? "NONE" : `${outcome?.error}`;
  }

  async configure(set: Record<string, string>): Promise<void> {
    const changes = [{ type: "broker", name: "1", set } as const];
    (await this.run(this.cluster.admin.alterConfigs(changes))).forEach(unwrap);
    await this.pass(1000);
  }

  /** Waits until the replica is the only thing on the disks, and the metadata names its place. */
  async settled(ignored = /^$/): Promise<void> {
    await this.until("only the replica is left", () => {
      const replica = this.replica(1, TOPIC);
      const image = this.machine(CONTROLLER).program?.controller.image;
      const assigned = image && topicNamed(image, TOPIC)?.partitions[0]?.directories[0];
      const entries = this.entries().filter((path) => !ignored.test(path));
      const isAlone = entries.join() === `${this.home}/${TOPIC}-0`;
      return isAlone && replica?.isLeader === true && assigned === replica.directory.id;
    }).catch((error: Error) => assert.unreachable(`${this.entries()}: ${error.message}`));
  }

  /**
   * Moves the replica back and forth under load. Each time, `fault` strikes one operation on the
   * disks later, until a move ends before it does. `repair` runs afterwards.
   */
  async atEveryStep(fault: (from: string) => () => Promise<void>, ignored = /^$/): Promise<void> {
    let strike = (): void => undefined;
    this.machine(1).watchers.push({
      operation(operation, path) {
        const isAppend = /^(write|written|stage|sync|synced)$/.test(operation);
        const isCheckpoint = path.includes("offset-checkpoint") && operation !== "rename";
        // Each restart adds a snapshot, so counting them all would never reach the last step.
        if (path.endsWith(".snapshot") && !/0{18}\d\d\./.test(path)) return;
        if (/^\/[ab]/.test(path) && !isCheckpoint && (!isAppend || /future/.test(path))) strike();
      },
    });
    for (let step = 1; ; step++) {
      const from = this.home;
      let left = step;
      let repair: (() => Promise<void>) | undefined;
      strike = () => void (--left === 0 && (repair = fault(from)));
      this.startLoad(10);
      void this.cluster.admin.alterReplicaLogDirs([
        { topic: TOPIC, partition: 0, node: 1, path: other(from) },
      ]);
      const isDone = (): boolean =>
        this.home !== from && this.entries().filter((path) => !ignored.test(path)).length === 1;
      await this.until("the fault strikes", () => repair !== undefined || isDone());
      strike = () => undefined;
      await this.pass(300);
      await repair?.();
      await this.verify();
      await this.settled(ignored);
      if (repair === undefined) return assert.ok(step > 40, `a move has only ${step} steps`);
    }
  }
}

/** One broker with the only replica: whatever a move loses is lost. */
export async function single(seed: number, bytes: number): Promise<TwoDisks> {
  const nodes = await TwoDisks.start(seed, [1], { "odradek.stall.timeout.ms": 20_000 });
  await nodes.fill([[1]], bytes);
  await nodes.deleteFirstRecords();
  await nodes.pass(6000);
  return nodes;
}
