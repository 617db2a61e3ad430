// Mirrors three brokers under load while leaders are killed on both sides, verifies the copy, and
// moves the applications to it.

import { parseArgs } from "node:util";
import * as assert from "uvu/assert";
import { StreamsApplication } from "../../exactly_once/streams_group.ts";
import { unusable, wholeNumber } from "../../harness/command_line.ts";
import { textOf } from "../../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { eventually, until } from "../../harness/wait.ts";
import { progress } from "../../tiered/progress.ts";
import { installClients, MovingClients, ORDERS } from "./clients.ts";
import { flipBit, killLeader } from "./faults.ts";
import { type MigrationSites, startSites } from "./sites.ts";
import { compareStreams, LINES } from "./streams.ts";
import { EVENTS, PARTITIONS, readCommitted, TABLE, TransactionTraffic } from "./traffic.ts";

const { values: flags } = parseArgs({
  options: {
    of: { type: "string", default: "ours" },
    kills: { type: "string", default: "4" },
    "without-peers": { type: "boolean", default: false },
  },
});
const kills = wholeNumber("--kills", flags.kills, 0);
const hasPeers = !flags["without-peers"];
if (!["ours", "kafka", "zookeeper"].includes(flags.of)) {
  throw unusable(`Invalid source "${flags.of}": expected ours, kafka or zookeeper`);
}
const verdicts = new Verdicts();

function command({ mirror, link }: MigrationSites, line: string): Promise<string> {
  return textOf(
    "mirror",
    ...line.split(" "),
    "--link",
    link,
    "--bootstrap-server",
    mirror.nodes.addresses,
  );
}

async function untilSucceeds(sites: MigrationSites, line: string): Promise<void> {
  await eventually(async () => {
    const output = await command(sites, line);
    assert.not.match(output, /^exit \d/m, output);
    progress(`odradek mirror ${line}\n${output}`);
  });
}

async function mirrorWithKills(
  sites: MigrationSites,
  traffic: TransactionTraffic,
  app?: StreamsApplication,
): Promise<void> {
  const { source, mirror } = sites;
  const work = async (): Promise<void> => {
    const target = traffic.committed.size + 300;
    await app?.words.writeLines(LINES);
    await until(() => traffic.committed.size >= target);
  };
  await work();
  // The first copy has gaps.
  await until(
    async () => traffic.committed.size > 300 + (await readCommitted(source.cluster, TABLE)).length,
  );
  await untilSucceeds(sites, "create --execute");
  await untilSucceeds(sites, "status");
  for (let i = 0; i < kills; i++) {
    progress(`killing a leader of the ${i % 2 === 0 ? "source" : "mirror"}`);
    await killLeader(i % 2 === 0 ? source : mirror, work);
  }
}

async function verify(sites: MigrationSites, traffic: TransactionTraffic): Promise<void> {
  const expect = async (what: string, line: string, pattern: RegExp): Promise<void> => {
    const output = (await command(sites, line)).trim();
    verdicts.add(what, pattern.test(output), output);
  };
  // The plan succeeds once all transaction markers are written and copied.
  await untilSucceeds(sites, "promote");
  const total = await traffic.compare(sites.mirror.cluster, verdicts);
  await expect("verify finds no difference", "verify", /^(?!.*exit \d).*Equal records/s);
  await expect(
    "it compares every record",
    `verify --topic ${EVENTS}`,
    RegExp(`offsets: ${total}$`, "m"),
  );
  const offset = await flipBit(sites.mirror);
  await expect(
    "it finds a flipped bit",
    "verify",
    RegExp(`${EVENTS}-0, offset ${offset}: .*exit 1`, "s"),
  );
}

async function migrate(folder: string): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const libraries = hasPeers ? ["java", "confluent-kafka", "franz-go"] : [];
  const clients = new MovingClients(await installClients(libraries, folder), verdicts);
  const sites = await startSites(flags.of, folder, cleanup);
  const { source, mirror } = sites;
  const { cluster, nodes } = source;
  const [traffic, stopping] = [new TransactionTraffic(cluster), new AbortController()];
  await traffic.createTopics();
  await ensureTopics(cluster.admin, [{ name: ORDERS, partitions: PARTITIONS.length }]);
  const streams = { cluster, addresses: nodes.addresses, folder, protocol: "classic" } as const;
  const app = hasPeers ? cleanup.use(await StreamsApplication.create(streams)) : undefined;
  app?.start(1);
  const mirroring = mirrorWithKills(sites, traffic, app).finally(() => stopping.abort());
  await Promise.all([traffic.run(stopping.signal), mirroring]);
  await app?.settle();
  await app?.stop(1, "SIGTERM");
  await clients.produce(source);
  await clients.consume(source, flags.of === "zookeeper" ? "classic" : "consumer");
  // Every application leaves a backlog.
  await Promise.all([clients.produce(source), app?.words.writeLines(LINES)]);
  await verify(sites, traffic);
  await untilSucceeds(sites, "promote --execute");
  await clients.produce(mirror);
  await clients.consume(mirror, "consumer");
  if (app !== undefined) await compareStreams(app, sites, verdicts);
  verdicts.none("no node has exited", [...nodes.unexpectedExits, ...mirror.nodes.unexpectedExits]);
}

const folder = await temporaryFolder("mirror-migration");
progress(`after a failure, the logs are in ${folder}`);
await migrate(folder);
process.exitCode = verdicts.end();
if (process.exitCode === 0) await removeFolder(folder);
