// Mirrors a secured source as a read-only user, with the commands of the guide.

import { unwrap } from "@odradek/client";
import * as assert from "uvu/assert";
import { ConsoleClient, consoleUrlOf } from "../../../console/secured.ts";
import { kafkaTool } from "../../../harness/java/kafka.ts";
import { freePort, LOOPBACK } from "../../../harness/ports.ts";
import { runCommand } from "../../../harness/run_command.ts";
import { type Software, softwareOf } from "../../../harness/software.ts";
import { ensureTopics } from "../../../harness/topics.ts";
import { eventually } from "../../../harness/wait.ts";
import {
  grantReading,
  LINKS,
  linkConfig,
  MIRROR_CLUSTER_ID,
  PASSWORD,
} from "../../../mirroring/links.ts";
import { endOffsets } from "../../checks/offsets.ts";
import { inject } from "../../faults/fault.ts";
import { kill } from "../../faults/processes.ts";
import { node } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import type { RunState } from "../../run_state.ts";
import { type Plan, scenario } from "../../scenario.ts";
import { connectTo, type ProcessSite, type Site } from "../../site.ts";
import { startSite } from "../../start_site.ts";
import { Batches } from "../../workloads/batches/batches.ts";
import { readRows } from "../../workloads/batches/table.ts";
import { logCommand, outputOf } from "../commands.ts";

/** The deployment is the source. */
interface Deployment extends ProcessSite {
  readonly mirror: ProcessSite;
  readonly metricsAddress: string;
  /** The output of every command. */
  readonly outputs: string[];
}

type Drill = Run<Deployment>;

const TIMEOUT_MS = 120_000;
const TOPICS = ["uncompressed", "gzip", "snappy", "lz4", "zstd"].map((name) => {
  return { name, configs: { "compression.type": name } };
});
const SMALL = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"];
/** Java consumers of these protocols continue after the promotion. Each is also a group id. */
const PROTOCOLS = ["classic", "consumer"];
/** A committed and an aborted transaction. */
const BOTH_OUTCOMES = { steps: 2 };

export const MIRROR_DRILL = scenario({
  name: "mirror-drill",
  purpose: "Mirrors a secured node as a read-only user, kills both sides, and promotes",
  needs: [],
  flags: {
    of: { default: "ours", choices: ["ours", "kafka"], help: "the source; kafka needs Kafka" },
    kills: { default: 2, help: "the number of kills, of the mirror and the source in turn" },
  },
  plan(options): Plan<Deployment> {
    const load = new Batches({
      name: "drill",
      topics: TOPICS,
      producers: [{ transactionalId: "drill" }],
      records: 100,
      valueBytes: 2000,
      abortOneIn: 2,
    });
    return {
      deploy: (run) => deploy(run, softwareOf(options.of)),
      workloads: [load],
      async faults(run) {
        await load.write(run.site, BOTH_OUTCOMES);
        await createLink(run);
        await killInTurn(run, load, options.kills);
        await inspect(run);
        await promote(run);
      },
      checks: [(run) => diverge(run, load), deleteLink],
    };
  },
});

async function deploy(run: RunState, software: Software): Promise<Deployment> {
  const source = await startSite(run, { nodes: 1, software, isSecure: true, config: SMALL });
  const metricsAddress = `${LOOPBACK}:${await freePort()}`;
  const config = [
    ...SMALL,
    ...(await linkConfig(source.nodes)),
    MIRROR_CLUSTER_ID,
    `odradek.metrics.listener=${metricsAddress}`,
    `odradek.console.listener=${LOOPBACK}:0`,
  ];
  const mirror = await startSite(run, { nodes: 1, config });
  return { ...source, mirror, metricsAddress, outputs: [] };
}

/** Repeats a command on the mirror until its output matches. */
async function expect(run: Drill, line: string, pattern: RegExp): Promise<void> {
  const { mirror, outputs } = run.deployment;
  await eventually(async () => {
    const output = await outputOf(mirror, line);
    outputs.push(output);
    assert.match(output, pattern, `odradek ${line} does not match ${pattern}:\n${output}`);
    logCommand(run, line, output);
  }, TIMEOUT_MS);
}

async function createLink(run: Drill): Promise<void> {
  await expect(run, "mirror check --link scram512", /cannot read the source.*exit 1/s);
  await using source = connectTo(run.deployment.operator);
  await grantReading(source);
  for (const link of LINKS) {
    await expect(run, `mirror check --link ${link}`, /^(?!.*Error).*5 topics/s);
  }
  await expect(run, "mirror create --link scram512 --execute", /Done/);
}

async function killInTurn(run: Drill, load: Batches, kills: number): Promise<void> {
  const { deployment: source } = run;
  for (let i = 0; i < kills; i++) {
    const victim = i % 2 === 0 ? source.mirror : source;
    await load.write(source, BOTH_OUTCOMES);
    // A restarted Kafka 4.4 can skip pending markers as those of deleted partitions, and the
    // transaction then hangs.
    if (victim.nodes.origin.kind === "kafka") await untilStable(source);
    await inject(run, kill(node(1, victim)));
  }
}

/** Waits for the markers of all transactions, and returns the sum of the end offsets. */
async function untilStable(source: Site): Promise<number> {
  await using cluster = connectTo(source.operator);
  return await eventually(async () => {
    const stable = await endOffsets(cluster, TOPICS, "read_committed");
    assert.equal(stable, await endOffsets(cluster, TOPICS), "The source has an open transaction");
    return stable.reduce((sum, offset) => sum + offset, 0);
  }, TIMEOUT_MS);
}

async function inspect(run: Drill): Promise<void> {
  const { mirror, metricsAddress, operator } = run.deployment;
  const total = await untilStable(run.deployment);
  await expect(run, "mirror verify --link scram512", RegExp(`offsets: ${total}\\s*$`));
  await expect(run, "mirror status", /: ok\n.*zstd +1 +mirroring +0 /s);
  await eventually(async () => {
    const metrics = await (await fetch(`http://${metricsAddress}/metrics`)).text();
    assert.match(metrics, 'odradek_mirror_partitions{link="scram512",state="mirroring"} 5');
    const web = new ConsoleClient(consoleUrlOf(mirror.nodes.outputOf(1)));
    assert.is((await web.call("overview.mirrors", {})).links[0]?.state, "ok");
  }, TIMEOUT_MS);
  await using copy = connectTo(mirror.operator);
  await using source = connectTo(operator);
  for (const { admin } of [copy, source]) await ensureTopics(admin, [{ name: "taken" }]);
  await expect(run, "mirror verify --link scram512", /Warning: .*taken/);
  (await source.admin.deleteTopics(["taken"])).forEach(unwrap);
  await expect(run, "mirror pause --link scram512", /Paused/);
  await expect(run, "mirror status", /is paused.*exit 1/s);
  await expect(run, "mirror resume --link scram512", /Resumed/);
}

async function promote(run: Drill): Promise<void> {
  const { deployment: source } = run;
  await expect(run, "mirror resync --link scram512 --topic gzip --execute", /Done/);
  await expect(run, "mirror failover --link scram512 --topic zstd --execute", /Done/);
  await consumeWithJava(run, 0);
  await expect(run, "mirror promote --link scram512 --execute", /Done/);
  run.site = source.mirror;
  await consumeWithJava(run, 2);
}

/** With Kafka as the source, a group of each protocol must read two records from `offset` on. */
async function consumeWithJava(run: Drill, offset: number): Promise<void> {
  if (run.deployment.nodes.origin.kind !== "kafka") return;
  await using cluster = connectTo(run.site.operator);
  const rows = (await readRows(cluster, "lz4")).slice(offset, offset + 2);
  for (const protocol of PROTOCOLS) {
    const args =
      `--bootstrap-server ${run.site.operator.addresses} --topic lz4 --group ${protocol} ` +
      `--from-beginning --max-messages 2 --command-property group.protocol=${protocol}`;
    const output = await runCommand(...kafkaTool("kafka-console-consumer", args.split(" ")));
    const isExact = output.trim() === rows.map(({ value }) => value).join("\n");
    const seen = `${output.match(/^\S+?(?=#)/gm)}`;
    run.verdicts.add(`Java's ${protocol} group reads from offset ${offset}`, isExact, seen);
  }
}

/** After the promotion both clusters accept writes. */
async function diverge(run: Drill, load: Batches): Promise<void> {
  const { deployment: source } = run;
  await load.fork("mirror", source.mirror, BOTH_OUTCOMES);
  await load.fork("source", source, BOTH_OUTCOMES);
  await expect(run, "mirror verify --link scram512 --topic lz4", /the records differ.*exit 1/s);
}

async function deleteLink(run: Drill): Promise<void> {
  const { mirror, outputs } = run.deployment;
  await expect(run, "mirror delete --link scram512 --execute", /Done/);
  const describe = "configs --describe --all --entity-type brokers --entity-name 1";
  await expect(run, describe, /mirror\.scram512/);
  const isHidden = ![...outputs, mirror.nodes.logOf(1)].some((text) => text.includes(PASSWORD));
  run.verdicts.add("the source's password stays hidden", isHidden, `${outputs.length} outputs`);
}
