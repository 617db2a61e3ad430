// Fills `_schemas` as another registry would, one record per batch, and restarts the node with its
// registry enabled. Measures the load, lookups by id over one connection, and registrations.

import { Agent } from "node:http";
import { parseArgs } from "node:util";
import { connect } from "@odradek/client";
import { anonymousBytes } from "../../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { quantile } from "../../harness/statistics.ts";
import { forPrecision, passesTarget } from "../../harness/verdicts.ts";
import { RegistryClient } from "../../integration/registry/registry_client.ts";

const VERSIONS = 5;
const REGISTRATIONS = forPrecision(500);
const BOUNDS = { loadMs: 5000, lookupMs: 1 };

/** An Avro record of about 1 kB. */
function schemaOf(id: number): string {
  const fields = Array.from({ length: 16 }, (_, at) => ({
    name: `field_${id}_${at}`,
    type: ["null", "string"],
    default: null,
  }));
  return JSON.stringify({ type: "record", name: "Event", namespace: "com.example", fields });
}

async function fill(address: string, count: number): Promise<void> {
  await using cluster = connect(address);
  const configs = { "cleanup.policy": "compact" };
  await cluster.admin.createTopics([{ name: "_schemas", partitions: 1, configs }]);
  await using producer = cluster.producer({ batchBytesMax: 1500 });
  for (let first = 1; first <= count; first += 1000) {
    const ids = Array.from({ length: Math.min(1000, count - first + 1) }, (_, at) => first + at);
    const sends = ids.map((id) => {
      const place = {
        subject: `topic-${Math.ceil(id / VERSIONS)}-value`,
        version: ((id - 1) % VERSIONS) + 1,
      };
      const key = JSON.stringify({ keytype: "SCHEMA", ...place, magic: 1 });
      const value = JSON.stringify({ ...place, id, schema: schemaOf(id), deleted: false });
      return producer.send({ topic: "_schemas", key, value });
    });
    await Promise.all(sends);
  }
}

/** Prints and returns the median, in ms. */
async function timed(name: string, count: number, call: (at: number) => Promise<unknown>) {
  const times = new Float64Array(count);
  for (let at = 0; at < count; at++) {
    const beganMs = performance.now();
    await call(at);
    times[at] = performance.now() - beganMs;
  }
  times.sort();
  const [p50, p99] = [quantile(times, 0.5), quantile(times, 0.99)];
  console.log(`${name}: median ${p50.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms`);
  return p50;
}

const { values } = parseArgs({
  options: {
    schemas: { type: "string", default: "50000" },
    lookups: { type: "string", default: "20000" },
  },
});
const count = Number(values.schemas);
const [dataDir, port] = [await temporaryFolder("registry"), await freePorts(2)];
const agent = new Agent({ keepAlive: true });
const client = new RegistryClient(`http://127.0.0.1:${port + 1}`, { agent });
const overrides = [`odradek.schema.registry.listener=127.0.0.1:${port + 1}`];
let node = await startProcess({ port, dataDir });
try {
  await fill(node.address, count);
  await node.stop();
  const beganMs = performance.now();
  node = await startProcess({ port, dataDir, overrides });
  const readyMs = performance.now() - beganMs;
  await client.ok(`GET /schemas/ids/${count}`);
  const loadMs = performance.now() - beganMs;
  const after = `${loadMs.toFixed(0)} ms after the command (the broker: ${readyMs.toFixed(0)} ms)`;
  console.log(`${count} schemas of ${schemaOf(count).length} bytes are served ${after}`);
  const lookupMs = await timed("lookup by id", Number(values.lookups), async (at) => {
    const id = ((at * 7919) % count) + 1;
    const { schema } = await client.ok(`GET /schemas/ids/${id}`);
    if (!schema.includes(`field_${id}_0`)) throw new Error(`Id ${id} has the wrong schema`);
  });
  await client.register("first", schemaOf(0));
  const indexedMs = (performance.now() - beganMs).toFixed(0);
  console.log(`the first new schema is registered ${indexedMs} ms after the command`);
  await timed("registration", REGISTRATIONS, (at) =>
    client.register(`s${at}`, schemaOf(count + 1 + at)),
  );
  await timed("latest version", forPrecision(2000), () =>
    client.ok("GET /subjects/topic-1-value/versions/latest"),
  );
  console.log(`anonymous memory: ${(anonymousBytes(node.pid) / 2 ** 20).toFixed(0)} MB`);
  const isFast = loadMs < BOUNDS.loadMs && lookupMs < BOUNDS.lookupMs;
  process.exitCode = passesTarget("load and lookup time", isFast) ? 0 : 1;
} finally {
  agent.destroy();
  await node.stop();
  await removeFolder(dataDir);
}
