// Kafka's tools for share groups against a running node. The checks run in order on one group.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { type Bench, type Check, lines } from "./check.ts";
import { succeeds } from "./client_checks.ts";
import { type Ended, tools } from "./tools.ts";

const GROUP = ["--group", "workers"];
const TOPIC = ["--topic", "jobs"];

export const SHARE_CHECKS: readonly Check[] = [
  {
    name: "kafka-console-share-consumer releases, rejects and accepts",
    run: async (bench) => {
      await produce(bench, "a");
      const group = ["--entity-type", "groups", "--entity-name", "workers"];
      const config = ["--add-config", "share.auto.offset.reset=earliest"];
      await tool(bench, "kafka-configs", ["--alter", ...group, ...config]);
      assert.equal(await consume(bench, 1, "--release"), ["Delivery:1 a"]);
      // While it closes, the tool can acquire the record once more.
      assert.match((await consume(bench, 1, "--reject")).join(), /^Delivery:[23] a$/);
      await produce(bench, "b", "c");
      assert.equal(await consume(bench, 2), ["Delivery:1 b", "Delivery:1 c"]);
    },
  },
  {
    name: "kafka-share-groups lists a group and describes its offsets and state",
    run: async (bench) => {
      await produce(bench, "d", "e");
      assert.equal(await groups(bench, "--list", "--state"), ["GROUP STATE", "workers Empty"]);
      const [head, offsets = ""] = await groups(bench, "--describe", ...GROUP, "--verbose");
      assert.is(head, "GROUP TOPIC PARTITION LEADER-EPOCH START-OFFSET LAG");
      assert.match(offsets, /^workers jobs 0 0 \d 2$/);
      assert.equal(await groups(bench, "--describe", "--all-groups", "--state"), [
        "GROUP COORDINATOR (ID) STATE #MEMBERS",
        `workers ${bench.address} (1) Empty 0`,
      ]);
      const listed = rowsOf(await tool(bench, "kafka-groups", ["--list", "--share"]));
      assert.equal(listed, ["GROUP TYPE PROTOCOL", "workers Share share"]);
    },
  },
  {
    name: "kafka-share-groups describes a member, and cannot delete its group",
    run: async (bench) => {
      const { address } = bench;
      const args = ["--bootstrap-server", address, ...GROUP, ...TOPIC];
      const running = tools.kafkaUntil(/^last$/m, "kafka-console-share-consumer", args);
      try {
        let member: string | undefined;
        for (let attempt = 0; attempt < 10 && !member?.endsWith(" jobs:0"); attempt++) {
          member = (await groups(bench, "--describe", ...GROUP, "--members"))[1];
        }
        assert.match(member ?? "", /^workers \S+ \/127\.0\.0\.1 console-share-consumer 1 jobs:0$/);
        const at = ["--bootstrap-server", address];
        const { output, errors } = await tools.kafka("kafka-share-groups", [
          ...at,
          "--delete",
          ...GROUP,
        ]);
        assert.match(`${output}${errors}`, /not EMPTY|GroupNotEmpty/);
      } finally {
        await produce(bench, "last");
      }
      assert.equal(lines((await running).output), ["d", "e", "last"]);
    },
  },
  {
    name: "kafka-share-groups resets offsets, and the records are delivered again",
    run: async (bench) => {
      const reset = (...args: string[]) => groups(bench, "--reset-offsets", ...GROUP, ...args);
      const table = (offset: number): string[] => [
        "GROUP TOPIC PARTITION NEW-OFFSET",
        `workers jobs 0 ${offset}`,
      ];
      assert.equal(await reset("--all-topics", "--to-earliest", "--dry-run"), table(0));
      const exported = await reset(...TOPIC, "--to-offset", "4", "--dry-run", "--export");
      assert.equal(exported, ["jobs,0,4"]);
      const file = join(bench.folder, "offsets.csv");
      await writeFile(file, `${exported.join("\n")}\n`);
      assert.equal(await reset("--from-file", file, "--execute"), table(4));
      assert.equal(await consume(bench, 2), ["Delivery:1 e", "Delivery:1 last"]);
    },
  },
  {
    name: "kafka-share-consumer-perf-test consumes 20,000 records",
    run: async (bench) => {
      const group = ["--group", "measured", "--topic", "perf"];
      const config = ["--add-config", "share.auto.offset.reset=earliest"];
      const entity = ["--entity-type", "groups", "--entity-name", "measured"];
      await tool(bench, "kafka-configs", ["--alter", ...entity, ...config]);
      const limits = ["--num-records", "20000", "--timeout", "60000"];
      const { output } = await tool(bench, "kafka-share-consumer-perf-test", [...group, ...limits]);
      assert.match(output, /, 20000, /);
    },
  },
  {
    name: "kafka-share-groups deletes offsets and a group",
    run: async (bench) => {
      const deleted = await groups(bench, "--delete-offsets", ...GROUP, ...TOPIC);
      assert.equal(deleted, ["TOPIC STATUS", "jobs Successful"]);
      assert.match((await groups(bench, "--delete", ...GROUP)).join(), /was successful/);
      assert.equal(await groups(bench, "--list"), ["measured"]);
    },
  },
];

function tool({ address }: Bench, name: string, args: readonly string[]): Promise<Ended> {
  return succeeds(tools.kafka(name, ["--bootstrap-server", address, ...args]));
}

async function groups(bench: Bench, ...args: readonly string[]): Promise<string[]> {
  return rowsOf(await tool(bench, "kafka-share-groups", args));
}

async function consume(
  bench: Bench,
  count: number,
  ...flags: readonly string[]
): Promise<string[]> {
  const limits = ["--max-messages", `${count}`, "--timeout-ms", "60000"];
  const args = [...GROUP, ...TOPIC, ...limits, "--formatter-property", "print.delivery=true"];
  return rowsOf(await tool(bench, "kafka-console-share-consumer", [...args, ...flags]));
}

async function produce({ address }: Bench, ...values: readonly string[]): Promise<void> {
  await succeeds(tools.kcat(["-P", "-b", address, "-t", "jobs"], `${values.join("\n")}\n`));
}

/** The lines that are not empty, with single spaces between columns. */
function rowsOf({ output }: Ended): string[] {
  return lines(output)
    .map((line) => line.trim().replace(/\s+/g, " "))
    .filter((line) => line !== "");
}
