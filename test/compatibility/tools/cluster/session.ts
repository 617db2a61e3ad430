// One session with Kafka's tools: what each was asked, and has said, without what is the cluster's
// own. Between the questions it waits, as people do, until the cluster has come to something.

import assert from "node:assert/strict";
import { Admin, connect, type DescribedPartition, type DescribedQuorum } from "@odradek/client";
import type { TestCluster } from "../../../harness/cluster.ts";
import type { Software } from "../../../harness/software.ts";
import { eventually } from "../../../harness/wait.ts";
import { type Ended, tools } from "../tools.ts";
import { comparable } from "./comparable.ts";

/** A tool's name and its arguments. */
export type Words = readonly [tool: string, ...args: string[]];

export class Session {
  readonly nodes: TestCluster;
  readonly #software: Software;
  readonly #texts: Map<string, string>;

  /** `texts`: what was said goes there, by what was asked. */
  constructor(nodes: TestCluster, software: Software, texts: Map<string, string>) {
    this.nodes = nodes;
    this.#software = software;
    this.#texts = texts;
  }

  async start(...ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.nodes.start(id, this.#software)));
  }

  get atBrokers(): readonly string[] {
    return ["--bootstrap-server", this.nodes.addresses];
  }

  get atControllers(): readonly string[] {
    return ["--bootstrap-controller", this.nodes.controllerAddresses];
  }

  get places(): readonly (readonly [of: string, at: readonly string[]])[] {
    return [["brokers", this.atBrokers], ["controllers", this.atControllers]];
  }

  /** `name` says what, and when. */
  async ask(name: string, [tool, ...args]: Words, input?: string): Promise<void> {
    this.#keep(name, await tools.kafka(tool, args, input));
  }

  /** Ends it when its output looks so. */
  async askUntil(seen: RegExp, name: string, [tool, ...args]: Words): Promise<void> {
    this.#keep(name, await tools.kafkaUntil(seen, tool, args));
  }

  /** Resolves when the partitions of all topics are so, the first of them by topic. */
  async untilTopics(
    isSo: (first: ReadonlyMap<string, DescribedPartition>) => boolean,
  ): Promise<void> {
    await using cluster = connect(this.nodes.addresses);
    const admin = new Admin(cluster);
    await eventually(async () => {
      const names = (await admin.listTopics()).map(({ name }) => name);
      const first = [...await admin.describeTopics(names)].flatMap(([name, topic]) => {
        const partition = "partitions" in topic ? topic.partitions[0] : undefined;
        return partition === undefined ? [] : [[name, partition] as const];
      });
      assert.ok(isSo(new Map(first)));
    });
  }

  async untilInSync(): Promise<void> {
    await this.untilTopics((first) =>
      [...first.values()].every(({ inSyncReplicas, replicas }) =>
        inSyncReplicas.length === replicas.length
      )
    );
  }

  async untilQuorum(isSo: (quorum: DescribedQuorum) => boolean): Promise<void> {
    await using cluster = connect(this.nodes.controllerAddresses, { ofControllers: true });
    const admin = new Admin(cluster);
    await eventually(async () => assert.ok(isSo(await admin.describeQuorum())));
  }

  /** The directory of a replica of the quorum, when that has caught up. */
  async caughtUp(id: number): Promise<string> {
    let directory = "";
    await this.untilQuorum(({ voters, observers, highWatermark }) => {
      const found = [...voters, ...observers].find((one) => one.id === id);
      directory = found?.directoryId ?? "";
      return found !== undefined && found.endOffset >= highWatermark;
    });
    return directory;
  }

  #keep(name: string, ended: Ended): void {
    if (this.#texts.has(name)) throw new Error(`Asked twice: ${name}`);
    this.#texts.set(name, comparable(ended, this.nodes.folder));
  }
}
