// A cluster that uses tiering, backups and mirroring: healthy, and with each feature broken.

import { appendFile, mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ZERO_UUID } from "@odradek/base";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import { PAUSED_TOPICS_KEY, pauseEntry } from "@odradek/metadata/guards/paused_topics";
import { fenceTopics } from "@odradek/operations/mirroring/switch/fences";
import { readSwitchTopics } from "@odradek/operations/mirroring/switch/requests";
import { send } from "@odradek/operations/restore/requests";
import { CreateCopy } from "@odradek/protocol/messages/odradek/copies";
import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeMetadataRecord } from "@odradek/protocol/schemas/metadata/frame";
import * as assert from "uvu/assert";
import { scanLog, segmentsIn } from "../harness/log_files.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import type { HealthScenario } from "./scenario.ts";
import { odradek, SERVING, type Site } from "./site.ts";

/** Returns the source of the mirror. */
async function useFeatures(site: Site): Promise<NodeProcess> {
  const { nodes } = site;
  const source = await startProcess({
    port: await freePorts(1),
    dataDir: join(nodes.folder, "source"),
  });
  site.defer(() => source.kill());
  nodes.addConfig(SERVING, [
    `odradek.metrics.listener=127.0.0.1:${await freePorts(1)}`,
    ...["remote.log.storage.system.enable=true", "remote.log.manager.task.interval.ms=100"],
    ...[`rsm.config.storage.root=${nodes.folder}/bucket`, "log.segment.bytes=1048576"],
    ...["odradek.backup.enable=true", `odradek.backup.secret=${"s".repeat(32)}`],
    ...["odradek.mirror.links=old", `odradek.mirror.old.bootstrap.servers=${source.address}`],
  ]);
  await nodes.startAll();
  await odradek("topics", "--create", "--topic", "copied", "--bootstrap-server", source.address);
  await site.succeed("topics --create --topic cold --config remote.storage.enable=true");
  await site.succeed("backup create");
  await site.succeed("mirror create --link old --topics copied --execute");
  await site.succeed("mirror status");
  return source;
}

async function breakBucket(site: Site): Promise<void> {
  const bucket = join(site.nodes.folder, "bucket");
  await rename(bucket, `${bucket}.away`);
  await writeFile(bucket, "");
  const producer = site.connect().producer();
  for (let i = 0; i < 3; i++)
    await producer.send({ topic: "cold", value: new Uint8Array(600_000) });
}

/** Sends only the first request of a restore. */
async function beginRestore(site: Site): Promise<void> {
  const context = { cluster: site.connect(), signal: new AbortController().signal, report() {} };
  await send(context, CreateCopy, {
    ...{ name: "half", source: "point 7", sourceTopic: "half", sourceEpoch: 0 },
    ...{ nextProducerId: -1n, topicId: ZERO_UUID, replacedId: ZERO_UUID, validateOnly: false },
    ...{ numPartitions: 1, replicationFactor: 1, configs: [] },
  });
}

/** Takes only the first step of a switch. */
async function beginSwitch(site: Site): Promise<void> {
  await site.nodes.startAll();
  await site.succeed("topics --create --topic moving");
  const context = { cluster: site.connect(), signal: new AbortController().signal, report() {} };
  const topic = (await readSwitchTopics(context, "")).get("moving");
  assert.ok(topic);
  await fenceTopics(context, [topic]);
}

/** The controller would reject the value, so it is appended to the stopped node's metadata log. */
async function storeUnreadableLink(site: Site): Promise<void> {
  const { nodes } = site;
  await nodes.startAll();
  const { leaderEpoch } = await site.connect().admin.describeQuorum();
  await nodes.kill(SERVING);
  const [segment = ""] = await segmentsIn(nodes.metadataFolderOf(SERVING));
  const { nextOffset: baseOffset } = await scanLog(segment, 0);
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };
  const config = { name: "odradek.mirroring.link.old", value: "?" };
  const value = encodeMetadataRecord({ type: "ConfigRecord", ...resource, ...config }, 0);
  await appendFile(segment, buildBatch([{ key: null, value }], { baseOffset, leaderEpoch }));
  await nodes.start(SERVING);
}

export const FEATURE_SCENARIOS: readonly HealthScenario[] = [
  {
    name: "a healthy cluster that uses every feature",
    runsInCi: true,
    cluster: { nodes: 1 },
    plant: async (site) => void (await useFeatures(site)),
    expected: {},
  },
  {
    name: "a replacement that was killed while its producers were paused",
    cluster: { nodes: 1 },
    async plant(site) {
      await useFeatures(site);
      const { topicId } = await site.connect().topic("cold");
      const pause = `${PAUSED_TOPICS_KEY}=${pauseEntry(topicId, Date.now() + 300_000)}`;
      await site.succeed(`configs --alter --broker-defaults --add-config ${pause}`);
    },
    expected: { restore: /producers cannot write to topic cold/ },
  },
  {
    name: "cleanup that stays off after a failback",
    cluster: { nodes: 1, config: ["odradek.log.cleanup.enable=false"] },
    plant: ({ nodes }) => nodes.startAll(),
    expected: { "cleanup-disabled": /retention and compaction are off/ },
  },
  {
    name: "a message size limit that is meant as megabytes",
    cluster: { nodes: 1, config: ["message.max.bytes=10"] },
    plant: ({ nodes }) => nodes.startAll(),
    expected: { "tiny-message-limit": /message\.max\.bytes=10, in bytes/ },
  },
  {
    name: "broken features",
    runsInCi: true,
    cluster: { nodes: 1 },
    async plant(site) {
      const { address } = await useFeatures(site);
      await odradek("topics", "--delete", "--topic", "copied", "--bootstrap-server", address);
      await breakBucket(site);
      await beginRestore(site);
      await mkdir(join(site.nodes.folderOf(SERVING), `lost-0.${"a".repeat(32)}-stray`));
      const configs = "odradek.backup.interval.ms=1000,odradek.guards.exempt=old";
      await site.succeed(`configs --alter --broker-defaults --add-config ${configs}`);
    },
    expected: {
      mirror: /Link old has halted 1 partition \(copied-0\)/,
      tiering: /tiered storage fails for 1 partition \(cold-0\)/,
      backup: /Last backup .* but due every 1 s/,
      restore: /\(half\): the restore of point 7 is incomplete/,
      "stray-directory": /node 1: .*lost-0\.a+-stray/,
      "guard-exemption": /no guard or topic policy protects old/,
    },
    async verify(site) {
      // A restart may be the remedy, so none of these states may prevent one.
      assert.match((await odradek("health", site.nodes.fileOf(SERVING))).output, /^ready: /);
      const { reasons } = JSON.parse((await site.command("health --can-stop 1 --json")).output);
      // Both reasons hold for any single node.
      assert.equal(
        reasons.map(({ kind }: { kind: string }) => kind),
        ["quorum", "leader"],
      );
      await site.succeed("rolling-restart --allow-downtime --run false");
      for (const command of ["doctor", "health --cluster"]) {
        assert.is((await site.command(`${command} --ignore tiering,backup,restore`)).status, 1);
        await site.succeed(`${command} --ignore tiering,backup,restore --ignore mirror`);
        assert.match((await site.command(`${command} --ignore mirrors`)).errors, "Unknown rule");
      }
    },
  },
  {
    name: "unreadable state in the metadata",
    cluster: { nodes: 1 },
    plant: storeUnreadableLink,
    expected: { "unreadable-state": /Cannot read the config odradek\.mirroring\.link\.old/ },
  },
  {
    name: "an interrupted switch",
    cluster: { nodes: 1 },
    plant: beginSwitch,
    expected: { "fenced-topic": /fenced the producers of 1 topic \(moving\)/ },
    async verify(site) {
      await site.succeed("mirror unfence --allow-data-loss --execute");
      await site.succeed("doctor");
    },
  },
  {
    name: "a mirror whose source is down",
    cluster: { nodes: 1 },
    plant: async (site) => await (await useFeatures(site)).kill(),
    expected: { mirror: /Link old (does not copy|has a problem)/ },
  },
];
