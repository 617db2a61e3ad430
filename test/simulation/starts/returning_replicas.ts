// The cluster keeps working while one broker lacks a volume or an assignment, and then its old
// replicas return. Checkers: "records_return", and "no_stale_records" for compacted ones.

import type { Random } from "@odradek/base";
import { Admin, unwrap } from "@odradek/client";
import { type PartitionImage, topicNamed } from "@odradek/metadata";
import { ControlPlane } from "../controllers/scenarios/control_plane.ts";
import { oneOf } from "../workload/chances.ts";
import { namesIn, readAll, shutDown, unmount, withClient, write } from "./operator.ts";

export const RETURNS = [
  "staleVolume",
  "oldStray",
  "partialCopy",
  "rejectedStart",
  "reassignedCopy",
] as const;

const [CONTROLLER, VICTIM, OTHER] = [1, 4, 5];
const REPLICATED = { name: "replicated", partitions: 2, replicationFactor: 2 };

export class ReturningReplicas {
  readonly nodes: ControlPlane;
  readonly ids: readonly number[] = [VICTIM, OTHER, CONTROLLER];
  readonly acknowledged: string[] = [];
  readonly read: string[] = [];
  readonly faults = 1;
  readonly #random: Random;
  readonly #kind: (typeof RETURNS)[number];

  constructor(random: Random, kind: (typeof RETURNS)[number]) {
    const settings = {
      "log.dirs": "/a,/b",
      "metadata.log.dir": "/meta",
      "odradek.reactors": oneOf(random, [1, 3]),
      "min.insync.replicas": oneOf(random, [1, 1, 2]),
      "log.cleaner.backoff.ms": 500,
      // One batch per fetch, so that a follower can be stopped halfway.
      "replica.fetch.max.bytes": 1,
    };
    const shape = { controllers: [CONTROLLER], brokers: [VICTIM, OTHER] };
    this.nodes = new ControlPlane({ ...shape, settings, seed: random.below(2 ** 30) });
    this.#random = random;
    this.#kind = kind;
  }

  async run(): Promise<void> {
    const { nodes } = this;
    await nodes.start(...this.ids);
    for (let i = 0; i < 6; i++) await this.#write("before");
    await nodes.pass(oneOf(this.#random, [1000, 6000]));
    nodes.world.transcript.note("fault", `node ${VICTIM}`, this.#kind);
    await this[this.#kind]();
    this.read.push(...(await readAll(nodes, REPLICATED.name)));
    const lost = this.acknowledged.filter((record) => !this.read.includes(record));
    nodes.world.expect(lost.length === 0, "records_return", () => `Lost ${lost.join(", ")}`);
  }

  /** The broker catches up on its mount points, stops last, and gets its volumes back. */
  async staleVolume(): Promise<void> {
    const { nodes } = this;
    const paths = oneOf(this.#random, [["/b"], ["/a", "/b"], ["/meta", "/a", "/b"]]);
    const { tree } = nodes.machine(VICTIM).disk;
    const swap = async (): Promise<void> => {
      await this.#stop(VICTIM);
      for (const path of paths) {
        tree.rename(path, "/swapped");
        tree.rename(`${path}.unmounted`, path);
        tree.rename("/swapped", `${path}.unmounted`);
      }
    };
    await this.#stop(VICTIM);
    for (const path of paths) unmount(nodes, VICTIM, path);
    await this.#rejoin();
    await this.#write("meanwhile");
    await shutDown(nodes, OTHER);
    await swap();
    await nodes.start(VICTIM);
    // A comparison with the other log would hide that the stale one can be elected without it.
    await nodes.pass(oneOf(this.#random, [0, 20_000, 20_000]));
    await nodes.start(OTHER);
    await nodes.pass(8000);
    if (this.#partitions().every(({ leader }) => leader >= 0)) return;
    // The remedy in the manual: start on the mount points again, and mount while the other leads.
    for (let i = 0; i < 2; i++) {
      await swap();
      await this.#rejoin();
    }
    await shutDown(nodes, OTHER);
  }

  /** A compacted partition is reassigned away and back, each time while the broker is down. */
  async oldStray(): Promise<void> {
    const { nodes } = this;
    const name = "compacted";
    const configs = {
      "cleanup.policy": "compact",
      "segment.ms": "100",
      "delete.retention.ms": "500",
      "min.cleanable.dirty.ratio": "0.01",
    };
    const put = (key: string, value: string | null) =>
      withClient(nodes, `${key} is written`, async (client) => {
        await using producer = client.producer();
        await producer.send({ topic: name, key, value });
      });
    await this.#admin((admin) =>
      admin.createTopics([{ ...REPLICATED, name, partitions: 1, configs }]),
    );
    await put("deleted", "stale");
    await nodes.pass(1000);
    await shutDown(nodes, VICTIM);
    await this.#reassign(name, [OTHER]);
    await this.#rejoin();
    await put("deleted", null);
    for (let i = 0; i < 6; i++) {
      await nodes.pass(1000);
      await put("other", "current");
    }
    await shutDown(nodes, VICTIM);
    await this.#reassign(name, [VICTIM, OTHER]);
    if (this.#random.below(2) === 0) {
      await shutDown(nodes, OTHER);
      await nodes.start(VICTIM);
    }
    await this.#rejoin(name);
    await this.#rejoin();
    await shutDown(nodes, OTHER);
    const stale = (await readAll(nodes, name)).filter((record) => record.endsWith("=stale"));
    nodes.world.expect(stale.length === 0, "no_stale_records", () => `${stale} was deleted`);
  }

  /** The broker refetches a part into a wrong directory, and then the other broker is lost. */
  async partialCopy(): Promise<void> {
    const { nodes } = this;
    const machine = nodes.machine(VICTIM);
    await this.#stop(VICTIM, "/c");
    const watcher = {
      operation: (operation: string, path: string): void => {
        if (operation === "write" && /^\/c\/replicated.*\.log$/.test(path))
          machine.crashAfter(1, "kill");
      },
    };
    machine.watchers.push(watcher);
    nodes.powerOn(VICTIM);
    await nodes.until("it is killed while it fetches", () => !machine.hasProcess);
    machine.watchers.splice(machine.watchers.indexOf(watcher), 1);
    await shutDown(nodes, OTHER);
    await this.#stop(VICTIM, oneOf(this.#random, ["/a,/b,/c", "/c,/a,/b"]));
    await nodes.start(VICTIM);
    await this.#admin((admin) => admin.electLeaders("unclean", "all"));
    await this.#rejoin();
  }

  /** The operator resolves the duplicate of an only replica, which has prevented a start. */
  async rejectedStart(): Promise<void> {
    const { nodes } = this;
    const single = { name: "single", partitions: 2, replicationFactor: 1 };
    await write(nodes, single, "before");
    await this.#stop(VICTIM, "/c");
    await this.#rejoin();
    await this.#admin((admin) => admin.electLeaders("unclean", "all"));
    await write(nodes, single, "mistaken");
    if (this.#random.below(2) === 0) await this.#write("meanwhile");
    await this.#stop(VICTIM, "/a,/b,/c");
    nodes.powerOn(VICTIM);
    await nodes.until("the start is rejected", () =>
      /partition single-/.test(`${nodes.deaths.get(VICTIM)}`),
    );
    const name = namesIn(nodes, VICTIM, "/c").find((one) => one.startsWith("single-"));
    nodes.machine(VICTIM).disk.tree.rename(`/c/${name}`, "/aside");
    await this.#rejoin();
    await shutDown(nodes, OTHER);
  }

  /** Replicas are reassigned away and back while a directory is missing. The broker stops last. */
  async reassignedCopy(): Promise<void> {
    await this.#stop(VICTIM, oneOf(this.#random, ["/a", "/b"]));
    await this.#reassign(REPLICATED.name, [OTHER]);
    await this.nodes.start(VICTIM);
    await this.#reassign(REPLICATED.name, [OTHER, VICTIM]);
    await this.#rejoin();
    await this.#write("meanwhile");
    await shutDown(this.nodes, OTHER);
    await this.#stop(VICTIM, "/a,/b");
    await this.#rejoin();
  }

  async #write(value: string): Promise<void> {
    this.acknowledged.push(...(await write(this.nodes, REPLICATED, value)));
  }

  /** `logDirs` applies from the next start on. */
  async #stop(id: number, logDirs?: string): Promise<void> {
    if (this.#random.below(3) === 0) this.nodes.kill(id);
    else await shutDown(this.nodes, id);
    if (logDirs !== undefined) this.nodes.overrides.set(id, { "log.dirs": logDirs });
  }

  /** Starts the stopped brokers, and waits until a topic's replicas are in sync. */
  async #rejoin(topic = REPLICATED.name): Promise<void> {
    const { nodes, ids } = this;
    await nodes.start(...ids.filter((id) => !nodes.machine(id).hasProcess));
    await nodes.until(`${topic} is in sync`, () =>
      this.#partitions(topic).every(({ isr }) => isr.length === 2),
    );
    // The next fetch gives the follower the high watermark.
    await nodes.pass(1000);
  }

  async #reassign(topic: string, replicas: readonly number[]): Promise<void> {
    const all = this.#partitions(topic).map(({ partition }) => ({ topic, partition, replicas }));
    (await this.#admin((admin) => admin.alterReassignments(all))).forEach(unwrap);
  }

  #partitions(topic = REPLICATED.name): readonly PartitionImage[] {
    return topicNamed(this.nodes.controller().image, topic)?.partitions ?? [];
  }

  #admin<T>(use: (admin: Admin) => Promise<T>): Promise<T> {
    return withClient(this.nodes, "the admin request completes", (client) =>
      use(new Admin(client)),
    );
  }
}
