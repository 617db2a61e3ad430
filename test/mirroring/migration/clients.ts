// A group and an idempotent producer of each client library, before and after a promotion.

import { topic } from "@odradek/client";
import { type Group, installGroup } from "../../backup/groups.ts";
import { otherClients } from "../../clients/other_clients.ts";
import { startProgram } from "../../clients/program.ts";
import type { Verdicts } from "../../harness/verdicts.ts";
import { until } from "../../harness/wait.ts";
import type { MigrationSite } from "./sites.ts";
import { positionOf, readCommitted } from "./traffic.ts";

export const ORDERS = "orders";
const RECORDS = 100;
const [OURS, JAVA_CONSUMER] = ["odradek", "java-consumer-protocol"];

export async function installClients(names: readonly string[], folder: string): Promise<Group[]> {
  const versioned = (name: string) => otherClients.find((one) => one.name.startsWith(`${name}=`));
  const groups = await Array.fromAsync(names, (name) =>
    installGroup(versioned(name)?.name ?? name, folder),
  );
  return groups.flatMap((one) =>
    one.name === "java" ? [one, { ...one, name: JAVA_CONSUMER }] : one,
  );
}

export class MovingClients {
  readonly #groups: readonly Group[];
  readonly #verdicts: Verdicts;
  /** The positions that every group has committed. */
  #consumed = new Set<string>();
  #produced = 0;

  constructor(groups: readonly Group[], verdicts: Verdicts) {
    this.#groups = groups;
    this.#verdicts = verdicts;
  }

  async produce({ nodes, cluster }: MigrationSite): Promise<void> {
    await using producer = cluster.producer();
    const record = { topic: ORDERS, value: "v", headers: [{ key: "n", value: "0" }] };
    await Promise.all(
      Array.from({ length: RECORDS }, (_, i) => producer.send({ ...record, key: `${i}` })),
    );
    this.#produced += RECORDS;
    for (const { command } of this.#groups.filter(({ name }) => name !== JAVA_CONSUMER)) {
      const args = ["produce", nodes.addressOf(1), ORDERS, "lz4", "0", `${RECORDS}`];
      await startProgram(command, args, { take() {} }).ended();
      this.#produced += RECORDS;
    }
  }

  /** `protocol` is the newest group protocol that the cluster has. */
  async consume(site: MigrationSite, protocol: "classic" | "consumer"): Promise<void> {
    const all = new Set((await readCommitted(site.cluster, ORDERS)).map(positionOf));
    this.#verdicts.add(
      "every acknowledged order is stored",
      all.size === this.#produced,
      `${all.size}`,
    );
    const expected = [...all.difference(this.#consumed)].sort();
    const judge = (name: string, read: string[]): void => {
      const what = `${name} reads each record after the first ${this.#consumed.size} once`;
      this.#verdicts.add(what, read.sort().join() === expected.join(), `${read.length} records`);
    };
    judge(OURS, await consumeWithOurs(site, expected.length));
    for (const { name, command } of this.#groups) {
      const read: string[] = [];
      const member = startProgram(command, ["consume", site.nodes.addressOf(1), ORDERS, name], {
        take: (line) => read.push(line.split(" ").slice(1, 3).join(" ")),
        environment: name === JAVA_CONSUMER ? { GROUP_PROTOCOL: protocol } : {},
      });
      using _ = { [Symbol.dispose]: member.kill };
      await until(`${name} reads ${expected.length} records`, () => {
        member.check();
        return read.length >= expected.length;
      });
      await member.stop();
      judge(name, read);
    }
    for (const name of [OURS, ...this.#groups.map((one) => one.name)]) {
      const offsets = await site.cluster.admin.listGroupOffsets(name);
      const sum = offsets.reduce((total, { offset }) => total + offset, 0);
      this.#verdicts.add(`${name} has committed them`, sum === all.size, `${sum}`);
    }
    this.#consumed = all;
  }
}

async function consumeWithOurs({ cluster }: MigrationSite, count: number): Promise<string[]> {
  await using consumer = cluster.consumer(OURS);
  const read: string[] = [];
  for await (const batch of consumer.batches(topic(ORDERS), {
    signal: AbortSignal.timeout(240_000),
  })) {
    read.push(...Array.from(batch, positionOf));
    await consumer.commit();
    if (read.length >= count) break;
  }
  return read;
}
