// The schema registry in a real node with three reactors: the manual's examples, metrics, hostile
// schemas, compaction of `_schemas`, TLS from a file, and errors at startup.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { connect, text, topic } from "@odradek/client";
import { record } from "@odradek/registry/testing/test_node";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { selfSigned } from "../../../packages/testing/security/certificate.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { blocksOf, prepareFolder, runBlocks } from "../../harness/page_session.ts";
import { freePorts } from "../../harness/ports.ts";
import { failedStart, type NodeProcess, startProcess } from "../../harness/processes.ts";
import { RegistryClient } from "./registry_client.ts";

const PAGE = "docs/operate/schema_registry.md";

interface Context {
  folder: string;
  port: number;
  node: NodeProcess;
  registry: RegistryClient;
}

const test = suite<Context>("a node's schema registry");

async function start({ folder, port }: Context, ...more: string[]): Promise<NodeProcess> {
  const [setting] = await blocksOf(PAGE, "Enable the registry");
  const overrides = [
    setting?.text.trim().replace("8081", `${port + 1}`) ?? "",
    `odradek.metrics.listener=127.0.0.1:${port + 2}`,
    "odradek.reactors=3",
    "log.cleaner.backoff.ms=100",
    "log.retention.check.interval.ms=100",
    "log.initial.task.delay.ms=0",
    ...more,
  ];
  return await startProcess({ port, dataDir: join(folder, "data"), overrides });
}

test.before(async (context) => {
  context.folder = await temporaryFolder("registry");
  context.port = await freePorts(4);
  context.node = await start(context);
  context.registry = new RegistryClient(`http://127.0.0.1:${context.port + 1}`);
});

test.after(async ({ node, folder }) => {
  await node.kill();
  await removeFolder(folder);
});

test("the examples of the manual print what it shows", async ({ folder, port }) => {
  await prepareFolder(folder);
  const chapters = ["Register and evolve a schema", "Validate records in the broker"];
  const blocks = (await Promise.all(chapters.map((one) => blocksOf(PAGE, one)))).flat();
  const replaced = new Map([
    ["localhost:8081", `127.0.0.1:${port + 1}`],
    ["localhost:9092", `127.0.0.1:${port}`],
  ]);
  const { code, missing, output } = await runBlocks(blocks, { folder, replaced, environment: {} });
  assert.equal({ code, missing }, { code: 0, missing: [] }, output);
});

test("the metrics count versions and responses", async ({ port }) => {
  const served = await (await fetch(`http://127.0.0.1:${port + 2}/metrics`)).text();
  assert.match(served, "odradek_schema_registry_versions 1\n");
  assert.match(served, 'odradek_http_responses_total{service="registry",status="404"} 1\n');
});

test("the examples for producing over HTTP print what the manual shows", async (context) => {
  const { folder, port } = context;
  const chapters = ["Send records", "Formats"];
  const page = "docs/develop/http_produce.md";
  const blocks = (await Promise.all(chapters.map((one) => blocksOf(page, one)))).flat();
  const replaced = new Map([["localhost:8081", `127.0.0.1:${port + 1}`]]);
  const environment = { ODRADEK_BOOTSTRAP_SERVER: `127.0.0.1:${port}` };
  const { code, missing, output } = await runBlocks(blocks, { folder, replaced, environment });
  assert.equal({ code, missing }, { code: 0, missing: [] }, output);
});

test("hostile schemas are rejected while lookups go on", async ({ registry }) => {
  const many = (count: number, make: (at: number) => string): string =>
    Array.from({ length: count }, (_, at) => make(at)).join("");
  const hostile = [
    { schema: "[".repeat(500_000) },
    { schemaType: "JSON", schema: `${'{"not":'.repeat(50_000)}{}${"}".repeat(50_000)}` },
    { schemaType: "PROTOBUF", schema: many(50_000, (at) => `message M${at} {`) },
    { schema: `[${many(20_000, (at) => `{"type":"enum","name":"E${at}","symbols":["A"]},`)}"Z"]` },
  ];
  let isDone = false;
  const statuses = Promise.all(
    hostile.map((body) => registry.status("POST /subjects/hostile/versions", body)),
  ).finally(() => (isDone = true));
  let lookups = 0;
  for (; !isDone; lookups++) await registry.ok("GET /schemas/ids/1");
  assert.equal(await statuses, [422, 422, 422, 422]);
  assert.ok(lookups > hostile.length, `${lookups} lookups`);
});

test("no id returns after the broker has compacted its records away", async (context) => {
  const { registry, node } = context;
  await using cluster = connect(node.address);
  const set = { "segment.ms": "1", "delete.retention.ms": "0", "max.compaction.lag.ms": "1" };
  await cluster.admin.alterConfigs([{ type: "topic", name: "_schemas", set }]);
  const id = await registry.register("gone", record("Gone"));
  await registry.ok("DELETE /subjects/gone");
  await registry.ok("DELETE /subjects/gone?permanent=true");
  const hasTraces = async (): Promise<boolean> => {
    for await (const batch of cluster.read(topic("_schemas", { key: text }), {
      from: "earliest",
      until: "end",
    })) {
      for (const { key } of batch) if (key?.includes("gone")) return true;
    }
    return false;
  };
  for (const deadline = performance.now() + 90_000; await hasTraces(); await setTimeout(200)) {
    assert.ok(performance.now() < deadline, "the records were compacted");
    await registry.ok("PUT /config", { compatibility: "BACKWARD" });
  }
  assert.is(await node.stop(), 0);
  context.node = await start(context);
  assert.not.match(
    node.output(),
    /"level":"error"|"level":"warn".*"thread":"registry"/,
    node.output(),
  );
  assert.is(await registry.register("next", record("Next")), id + 1);
});

test("a port in use or an unusable certificate stops the start", async ({ folder, port }) => {
  const key = "odradek.schema.registry";
  const failing = async (...settings: string[]): Promise<string> => {
    const own = [`listeners=PLAINTEXT://127.0.0.1:${port + 3}`, `log.dirs=${folder}/other`];
    const args = [...own, ...settings].flatMap((one) => ["--override", one]);
    const { code, output } = await failedStart(args);
    assert.is(code, 1, output);
    return output;
  };
  const busy = await failing(`${key}.listener=127.0.0.1:${port + 1}`);
  assert.match(busy, /Cannot serve the registry on .*: the port is in use; set odradek.schema/);
  const missing = await failing(`${key}.listener=127.0.0.1:0`, `${key}.tls.file=${folder}/none`);
  assert.match(missing, `${key}.tls.file`);
});

test("a certificate in a file enables HTTPS", async (context) => {
  const { key, cert } = selfSigned("localhost");
  const file = join(context.folder, "registry.pem");
  await writeFile(file, `${key}\n${cert}`);
  await context.node.stop();
  context.node = await start(context, `odradek.schema.registry.tls.file=${file}`);
  const secure = new RegistryClient(`https://127.0.0.1:${context.port + 1}`, { ca: cert });
  assert.equal(await secure.ok("GET /subjects"), ["events-value", "next", "orders-value"]);
});

test.run();
