// A consumer group and an idempotent producer of each client library, on one topic of `Batches`.
// The groups must continue at their committed offsets on a mirror or a restored cluster.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { type NewTopic, topic as topicOf } from "@odradek/client";
import type { Client } from "../../clients/client.ts";
import { javaClient, otherClients } from "../../clients/other_clients.ts";
import { startProgram } from "../../clients/program.ts";
import { unusable } from "../../harness/command_line.ts";
import { until } from "../../harness/wait.ts";
import { endOffsets } from "../checks/offsets.ts";
import type { RunState } from "../run_state.ts";
import { connectTo, type ProcessSite } from "../site.ts";
import { historyValue, ID_END } from "../workloads/batches/values.ts";
import { committedOffsets } from "../workloads/group.ts";
import type { ReadRecord } from "../workloads/read_back.ts";

/** `name` is also the group id. */
interface Library {
  readonly name: string;
  readonly command: readonly string[];
}

export interface Consumption {
  readonly site: ProcessSite;
  /** By partition: where every group must begin. Default: at 0. */
  readonly from?: readonly number[];
  /** The protocol of a second Java group. Default: there is none. */
  readonly protocol?: "classic" | "consumer";
}

const [OURS, SECOND_JAVA] = ["odradek", "java-consumer-protocol"];
const READ_MS_MAX = 240_000;

export class ClientLibraries {
  readonly #topic: NewTopic;
  readonly #clients: ReadonlyMap<string, Client>;
  readonly #libraries: Library[] = [];
  #run!: RunState;
  #values = 0;
  #members = 0;

  /** `names` has commas between them. It may be empty. */
  constructor(topic: NewTopic, names: string) {
    this.#topic = topic;
    const listed = names.split(",").filter((name) => name !== "");
    this.#clients = new Map(listed.map((name) => [name, clientNamed(name)]));
  }

  async install(run: RunState): Promise<void> {
    this.#run = run;
    for (const [name, client] of this.#clients) {
      const folder = join(run.folder, name);
      await mkdir(folder);
      await client.install(folder);
      this.#libraries.push({ name, command: client.command(folder) });
    }
  }

  /** Each library writes `count` records. Returns their total. */
  async produce({ nodes }: ProcessSite, count: number): Promise<number> {
    const { name: topic } = this.#topic;
    for (const { name, command } of this.#libraries) {
      const from = this.#values;
      this.#values += count;
      const args = ["produce", nodes.addressOf(1), topic, "lz4", `${from}`, `${count}`];
      await startProgram(command, args, { take() {} }).ended();
      // The programs report no offsets, and exit with an error unless all are acknowledged.
      for (let n = from; n < from + count; n++) {
        this.#run.history.add({ type: "ok", op: "produce", process: name, topic, value: `v${n}` });
      }
    }
    return count * this.#libraries.length;
  }

  /** Each group must read the remaining records once, and commit. Returns the end offsets. */
  async consume({ site, from = [], protocol }: Consumption): Promise<number[]> {
    const { verdicts } = this.#run;
    await using cluster = connectTo(site.operator);
    const ends = await endOffsets(cluster, [this.#topic]);
    const expected = ends.flatMap((end, partition) => {
      const start = from[partition] ?? 0;
      return Array.from({ length: end - start }, (_, i) => `${partition} ${start + i}`);
    });
    const java = this.#libraries.find(({ name }) => name === "java");
    const second = java && protocol ? [{ ...java, name: SECOND_JAVA }] : [];
    for (const library of [undefined, ...this.#libraries, ...second]) {
      const group = library?.name ?? OURS;
      const reading = { site, ends, protocol: group === SECOND_JAVA ? protocol : undefined };
      const read = await (library ? this.#readWith(library, reading) : this.#read(reading));
      this.#record(group, read);
      const positions = read.map(({ partition, offset }) => `${partition} ${offset}`);
      const isExact = positions.sort().join() === expected.sort().join();
      const what = `the ${group} group reads each record from [${from}] to [${ends}] once`;
      verdicts.add(what, isExact, `${read.length} records`);
      const committed = await committedOffsets(cluster, group);
      const offsets = ends.map((_, partition) => committed.get(partition));
      verdicts.add("it commits them", offsets.join() === ends.join(), `[${offsets}]`);
    }
    return ends;
  }

  async #read({ site, ends }: Reading): Promise<ReadRecord[]> {
    await using cluster = connectTo(site.application);
    await using consumer = cluster.consumer(OURS);
    const read: ReadRecord[] = [];
    const signal = AbortSignal.timeout(READ_MS_MAX);
    for await (const batch of consumer.batches(topicOf(this.#topic.name), { signal })) {
      for (const record of batch) {
        const { partition, offset } = record;
        read.push({ partition, offset, value: historyValue(record) });
      }
      await consumer.commit();
      if (reaches(read, ends)) break;
    }
    return read;
  }

  async #readWith({ name, command }: Library, reading: Reading): Promise<ReadRecord[]> {
    const { site, ends, protocol } = reading;
    const read: ReadRecord[] = [];
    const take = (line: string): void => {
      const [, partition, offset, , value = ""] = line.split(" ");
      const [id = ""] = value.split(ID_END);
      read.push({ partition: Number(partition), offset: Number(offset), value: id });
    };
    const args = ["consume", site.nodes.addressOf(1), this.#topic.name, name];
    const environment = protocol ? { GROUP_PROTOCOL: protocol } : {};
    const member = startProgram(command, args, { take, environment });
    using _ = { [Symbol.dispose]: member.kill };
    await until(`the ${name} group reads up to [${ends}]`, () => {
      member.check();
      return reaches(read, ends);
    });
    await member.stop();
    return read;
  }

  #record(group: string, read: readonly ReadRecord[]): void {
    const process = `${group}-member-${++this.#members}`;
    const event = { type: "ok", op: "fetch", process, group, topic: this.#topic.name } as const;
    for (const [partition, all] of Map.groupBy(read, (one) => one.partition)) {
      const records = all.map(({ offset, value }) => [offset, value] as const);
      this.#run.history.add({ ...event, partition, records });
    }
  }
}

interface Reading {
  readonly site: ProcessSite;
  readonly ends: readonly number[];
  readonly protocol: Consumption["protocol"];
}

function reaches(read: readonly ReadRecord[], ends: readonly number[]): boolean {
  return ends.every((end, i) => read.some((one) => one.partition === i && one.offset === end - 1));
}

function clientNamed(name: string): Client {
  if (name === "java") return javaClient();
  // The name of a Python package includes its version.
  const client = otherClients.find((one) => one.name.split("=")[0] === name);
  if (client !== undefined) return client;
  throw unusable(`Unknown client "${name}": expected java, kcat, confluent-kafka or franz-go`);
}
