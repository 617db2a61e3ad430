// Replaces each image on a volume that Apache Kafka wrote, with that image's path and owner.

import { randomUUID } from "node:crypto";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { KAFKA } from "../../harness/software.ts";
import { docker } from "../project.ts";
import { appendAndRead, assertRejected, IMAGE, singleNode, startContainer } from "./container.ts";

const APPUSER = { below: "", owner: "1000:1000", env: singleNode(), command: [] };
const SWAPS = [
  { ...APPUSER, mount: "/tmp/kafka-logs" },
  {
    ...APPUSER,
    mount: "/tmp/kraft-combined-logs",
    env: { KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://{address}" },
  },
  { ...APPUSER, mount: "/var/lib/kafka/data", command: ["/etc/confluent/docker/run"] },
  {
    mount: "/bitnami",
    below: "/kafka/data",
    owner: "1001:0",
    env: singleNode("KAFKA_CFG_"),
    command: ["/opt/bitnami/scripts/kafka/entrypoint.sh", "/opt/bitnami/scripts/kafka/run.sh"],
  },
];

const FILE = "/opt/kafka/config/server.properties";
const OWN_COMMANDS = [
  ["kafka-server-start", FILE],
  ["kafka-storage.sh", "format", "-t", "5L6g3nShT-eMCtK--X86sw", "--standalone", "-c", FILE],
];

function newVolume(): { readonly name: string } & AsyncDisposable {
  const name = `odradek-swap-${randomUUID()}`;
  return { name, [Symbol.asyncDispose]: async () => void (await docker("volume", "rm", name)) };
}

export async function checkKafkaVolumes(): Promise<void> {
  await using kafka = await startCluster({ nodes: 1, software: KAFKA, quorum: "static" });
  await appendAndRead(kafka.addresses, "by Kafka");
  await kafka.stop(1);
  for (const { mount, below, owner, env, command } of SWAPS) {
    await using volume = newVolume();
    const copy = `mkdir -p /to${below} && cp -a /from/. /to${below} && chown -R ${owner} /to`;
    const mounts = [`--volume=${kafka.folderOf(1)}:/from:ro`, `--volume=${volume.name}:/to`];
    await docker("run", "--rm", "--user=0", ...mounts, IMAGE, "sh", "-c", copy);
    const flags = [`--volume=${volume.name}:${mount}`];
    if (owner !== APPUSER.owner) {
      await assertRejected({ env, flags, command }, `user: "${owner}"`);
      flags.push(`--user=${owner}`);
    }
    const elsewhere = { ...env, KAFKA_LOG_DIRS: "/tmp/new" };
    for (const one of [command, ...OWN_COMMANDS]) {
      await assertRejected(
        { env: elsewhere, flags, command: one },
        `KAFKA_LOG_DIRS=${mount}${below}`,
      );
    }
    await using node = await startContainer({ env, flags, command });
    assert.equal(await appendAndRead(node.address, "by Odradek"), ["by Kafka", "by Odradek"]);
  }
}

/** The records must be in the mounted volume, which outlives the container. */
export async function checkEmptyVolumes(): Promise<void> {
  await using unused = newVolume();
  for (const command of [[], ...OWN_COMMANDS]) {
    const flags = [`--volume=${unused.name}:/var/lib/kafka`];
    await assertRejected({ flags, command }, "mount a volume at exactly");
  }
  for (const { mount, env } of SWAPS) {
    await using volume = newVolume();
    for (const expected of [["new"], ["new", "new"]]) {
      await using node = await startContainer({ env, flags: [`--volume=${volume.name}:${mount}`] });
      assert.equal(await appendAndRead(node.address, "new"), expected, mount);
    }
  }
}
