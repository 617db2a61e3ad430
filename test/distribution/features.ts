// Uses each feature that loads a library or starts a thread on demand. This shows that the pruned
// files are complete, and that the unit's restrictions allow it.

import assert from "node:assert/strict";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import type { Minio } from "../harness/minio.ts";
import { eventually } from "../harness/wait.ts";
import type { TestKdc } from "../security/kerberos/kdc.ts";
import type { Machine } from "./machine.ts";
import { step } from "./release_files.ts";
import { CONFIG, get, kcat, mainPid, WAIT_MS } from "./service.ts";

const SETTINGS = [
  "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093," +
    "SSL://localhost:9094,SASL_PLAINTEXT://localhost:9095",
  "sasl.kerberos.service.name=kafka",
  "odradek.reactors=3",
  "odradek.console.listener=127.0.0.1:9480",
  "odradek.schema.registry.listener=127.0.0.1:8081",
  "odradek.schema.registry.security.listener=PLAINTEXT",
  "odradek.audit.log.dir=/var/log/odradek/audit",
  "log.cleaner.backoff.ms=500",
  "log.retention.check.interval.ms=500",
  "remote.log.manager.task.interval.ms=500",
];
const SCHEMAS = {
  avsc: '{"type":"record","name":"Order","fields":[{"name":"total","type":"int"}]}',
  proto: 'syntax = "proto3"; message Order { int32 total = 1; }',
  json: '{"type":"object","properties":{"total":{"type":"integer"}}}',
};

export async function configureFeatures(
  machine: Machine,
  minio: Minio,
  kdc: TestKdc,
): Promise<void> {
  const inside = (text: string): string => text.replace(kdc.folder, "/etc/odradek");
  copyFileSync(kdc.configFile, join(machine.root, "etc/krb5.conf"));
  for (const principal of ["kafka/localhost", "alice"]) {
    await kdc.add(principal);
    copyFileSync(kdc.keytabOf(principal), join(machine.root, inside(kdc.keytabOf(principal))));
  }
  machine.write("/root/alice.properties", kdc.clientConfig("alice").map(inside));
  const jaasKey = "listener.name.sasl_plaintext.gssapi.sasl.jaas.config";
  const jaas = `${jaasKey}=${kdc.jaasOf("kafka/localhost")}`;
  await machine.sh(
    `cd /etc/odradek
    sed -i /^listeners=/d ${CONFIG}
    cat >>${CONFIG}
    odradek certificates ca
    odradek certificates node --name kafka-1 --host localhost >>${CONFIG}
    chgrp odradek certificates certificates/kafka-1.* *.keytab
    chmod g+rX certificates certificates/kafka-1.* *.keytab`,
    [...SETTINGS, ...minio.config, inside(jaas), ""].join("\n"),
  );
}

export async function checkFeatures(machine: Machine, minio: Minio): Promise<void> {
  const { sh } = machine;
  await step("  spare reactors start", () => checkReactors(machine));
  await step("  compaction of every codec, with the addons", () => checkCodecs(machine));
  await step("  tiered storage on S3", () => checkTiering(machine, minio));
  await step("  Avro, Protobuf and JSON Schema", () => checkRegistry(machine));
  await step("  the web console", async () => {
    const assets = (await get("http://127.0.0.1:9480/")).match(/\/assets\/[\w.]+/g) ?? [];
    assert.ok(assets.some((path) => path.endsWith("hooks.js")));
    for (const path of assets) assert.ok(await get(`http://127.0.0.1:9480${path}`));
  });
  await step("  Kerberos, with Kafka's tool name", async () => {
    const flags = "--bootstrap-server localhost:9095 --command-config /root/alice.properties";
    assert.match(
      await sh(`/usr/lib/odradek/current/bin/kafka-topics.sh ${flags} --list`),
      /codecs/,
    );
  });
  await step("  YAML, the audit log and a diagnostic bundle", async () => {
    assert.match(await sh("odradek export"), /cleanup.policy: compact/);
    await sh("grep -rq codecs /var/log/odradek/audit");
    await sh("cd /root; odradek report --bootstrap-server 127.0.0.1:9092; test -s report-*.zip");
  });
}

async function checkReactors({ sh }: Machine): Promise<void> {
  const count = async (): Promise<number | undefined> => {
    const metrics = await get("http://127.0.0.1:9404/metrics");
    return metrics.match(/^nodejs_heap_size_used_bytes.*"reactor-\d/gm)?.length;
  };
  assert.equal(await count(), 1);
  const setting = "odradek.reactor.balancing.enable=false";
  await sh(`odradek configs --alter --broker-defaults --add-config ${setting}`);
  await eventually(async () => assert.equal(await count(), 3), WAIT_MS);
}

async function checkCodecs(machine: Machine): Promise<void> {
  await machine.sh(`odradek topics --create --topic codecs --config cleanup.policy=compact \
    --config segment.ms=1 --config min.cleanable.dirty.ratio=0`);
  const codecs = ["gzip", "snappy", "lz4", "zstd"];
  const value = "new".repeat(20_000);
  for (const codec of codecs) {
    await kcat(machine, `-P -t codecs -K: -z ${codec}`, `${codec}:old\n${codec}:${value}\n`);
  }
  await kcat(machine, "-P -t codecs -K:", "last:end\n");
  const expected = `${`${value}\n`.repeat(codecs.length)}end\n`;
  await eventually(
    async () => assert.ok((await kcat(machine, "-C -t codecs -e")) === expected),
    WAIT_MS,
  );
  // A missing addon would only select the slower JavaScript.
  const maps = await machine.sh(`grep '[.]node$' /proc/${await mainPid(machine)}/maps`);
  for (const addon of [/koffi/, /crc32/, /snappy/, /lz4/]) assert.match(maps, addon);
}

async function checkTiering(machine: Machine, minio: Minio): Promise<void> {
  await machine.sh(`odradek topics --create --topic tiered --config remote.storage.enable=true \
    --config segment.ms=1 --config local.retention.ms=1`);
  for (const line of ["first\n", "second\n"]) await kcat(machine, "-P -t tiered", line);
  const find = `find /var/lib/odradek /srv -path '*/tiered-0/${"0".repeat(20)}.log'`;
  await eventually(async () => assert.equal(await machine.sh(find), ""), WAIT_MS);
  assert.notDeepEqual(await minio.keys(), []);
  assert.equal(await kcat(machine, "-C -t tiered -e"), "first\nsecond\n");
}

async function checkRegistry({ sh, write }: Machine): Promise<void> {
  for (const [type, schema] of Object.entries(SCHEMAS)) {
    write(`/root/order.${type}`, [schema]);
    const flags = `--topic ${type} --schema-registry http://localhost:8081`;
    await sh(`odradek schemas register --subject ${type}-value --file /root/order.${type}`);
    await sh(`odradek produce ${flags}`, '{"total": 120}\n');
    assert.deepEqual(JSON.parse(await sh(`odradek consume ${flags} --tail 1`)), { total: 120 });
  }
}
