// A node's metrics and health checks over HTTP, with three reactors.
// Runs in test:full.

import { once } from "node:events";
import { createServer } from "node:net";
import { Admin, type Cluster, connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort, freePorts } from "../harness/ports.ts";
import { failedStart, type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";
import { exerciseMetrics, RECORDS } from "./metrics_load.ts";

interface House {
  folder: string;
  base: string;
  node: NodeProcess;
  cluster: Cluster;
}

const REACTORS = 3;

const test = suite<House>("metrics of a node");

test.before(async (house) => {
  house.folder = await temporaryFolder("metrics");
  const port = await freePorts(2);
  house.base = `http://127.0.0.1:${port + 1}`;
  const listener = `odradek.metrics.listener=127.0.0.1:${port + 1}`;
  // By default, a rate falls to 0 after 11 s, which a busy machine may need until the scrape.
  const overrides = [listener, `odradek.reactors=${REACTORS}`, "quota.window.size.seconds=60"];
  house.node = await startProcess({ port, dataDir: house.folder, overrides });
  house.cluster = connect(house.node.address);
});

test.after(async ({ folder, node, cluster }) => {
  cluster.close();
  await node.stop();
  await removeFolder(folder);
});

/** Values by series. A line that is none fails. */
async function scrape(base: string, path = "/metrics"): Promise<ReadonlyMap<string, number>> {
  const answer = await fetch(`${base}${path}`);
  assert.is(answer.status, 200);
  const lines = (await answer.text()).split("\n").filter((line) => line !== "");
  return new Map(lines.filter((line) => !/^# (HELP|TYPE) /.test(line)).map((line) => {
    const match = /^([a-z_0-9]+(?:\{(?:[A-Za-z_]+="[^"\\]*",?)+\})?) (-?[0-9.e+-]+)$/.exec(line);
    assert.ok(match, line);
    return [match?.[1] ?? "", Number(match?.[2])];
  }));
}

function sumOf(series: ReadonlyMap<string, number>, pattern: RegExp): number {
  return [...series].filter(([name]) => pattern.test(name))
    .reduce((sum, [, value]) => sum + value, 0);
}

/** The produced records and two committed offsets. */
const APPENDED = RECORDS + 2;

/** Made once a second: until it tells of everything that was before. */
async function scrapeUntil(
  base: string,
  isThere: (series: ReadonlyMap<string, number>) => boolean,
): Promise<ReadonlyMap<string, number>> {
  return await until(`${isThere}`, async () => {
    const series = await scrape(base);
    return isThere(series) && series;
  });
}

test("GET /metrics tells what clients did, whichever thread served them", async (house) => {
  const { base, cluster, node } = house;
  await exerciseMetrics(cluster, node.port);
  // Each reactor reports its partitions when it has time. The quorum thread reports twice a second,
  // so on a fast machine it has not reported its election yet.
  const series = await scrapeUntil(base, (one) =>
    one.get("kafka_controller_kafkacontroller_activecontrollercount") === 1 &&
    one.get("odradek_metadata_stale") === 0 &&
    sumOf(one, /requests_total\{request="Heartbeat"/) > 0 &&
    one.get("kafka_server_brokertopicmetrics_messagesin_total") === APPENDED
  );
  const count = 'kafka_network_requestmetrics_totaltimems_count{request="Produce"}';
  const produced = series.get(count) ?? 0;
  assert.is(produced, RECORDS);
  assert.is(sumOf(series, /requestmetrics_requests_total\{request="Produce",/), produced);
  const last = 'odradek_request_duration_seconds_bucket{request="Produce",le="+Inf"}';
  assert.is(series.get(last), produced);
  assert.ok((series.get('odradek_request_bytes_total{request="Produce"}') ?? 0) > RECORDS * 100);
  assert.ok((series.get('odradek_response_bytes_total{request="Fetch"}') ?? 0) > RECORDS * 100);
  assert.is(sumOf(series, /requests_total\{request="FetchFollower"/), 0);
  assert.is(sumOf(series, /requestmetrics_errors_total\{request="Heartbeat"/), 1);
  assert.is(sumOf(series, /errors_total\{request="Produce",error="NONE"/), RECORDS);
  assert.is(sumOf(series, /errors_total\{request="FetchConsumer"/), 0);
  assert.ok(sumOf(series, /connection_count\{listener="PLAINTEXT"/) >= 1);
  assert.ok(sumOf(series, /creation_total\{listener="PLAINTEXT"/) >= 2);
  assert.is(series.get('kafka_server_raftmetrics_current_state{current_state="leader"}'), 1);
  assert.is(series.get("kafka_server_kafkaserver_brokerstate"), 3);
  assert.is(series.get('kafka_topic_partitions{topic="counted"}'), 6);
  assert.is(series.get("odradek_bugs_total"), 0);
  assert.is(series.get("kafka_server_brokertopicmetrics_messagesin_total"), APPENDED);
  const ofTopic = 'kafka_server_brokertopicmetrics_messagesin_total{topic="counted"}';
  assert.is(series.get(ofTopic), RECORDS);
  assert.ok((series.get("kafka_server_brokertopicmetrics_bytesout_total") ?? 0) > RECORDS * 100);
  assert.is(series.get('kafka_topic_partition_current_offset{topic="counted",partition="5"}'), 10);
  assert.is(series.get('kafka_log_log_numlogsegments{topic="counted",partition="5"}'), 1);
  const client = '{user="ANONYMOUS",client_id=""}';
  assert.ok((series.get(`kafka_server_produce_byte_rate${client}`) ?? 0) > 0);
  assert.is(series.get(`kafka_server_produce_throttle_time${client}`), 0);
  assert.ok((series.get(`kafka_server_controllermutation_tokens${client}`) ?? 0) > 1e6);
  const threads = ["main", "quorum", ...Array.from({ length: REACTORS }, (_, i) => `reactor-${i}`)];
  for (const thread of threads) {
    assert.ok(series.has(`nodejs_eventloop_lag_p99_seconds{thread="${thread}"}`), thread);
  }
});

test("GET /metrics tells how far groups are behind", async ({ base }) => {
  const series = await scrapeUntil(base, (one) =>
    one.has('kafka_consumergroup_members{consumergroup="readers"}')
  );
  const lag = (partition: number) =>
    series.get(
      `kafka_consumergroup_lag{consumergroup="readers",topic="counted",partition="${partition}"}`,
    );
  assert.equal([lag(0), lag(1)], [6, 0]);
  assert.is(series.get('kafka_consumergroup_lag_sum{consumergroup="readers",topic="counted"}'), 6);
});

test("GET /livez, /readyz and /health/partitions answer that all is well", async (house) => {
  const { base, node } = house;
  for (const path of ["/livez", "/readyz", "/health/partitions"]) {
    const answer = await fetch(`${base}${path}`);
    const text = await answer.text();
    const well = { status: "ok", reasons: [], node: 1, addresses: [node.address] };
    assert.equal([answer.status, JSON.parse(text)], [200, well], text);
  }
});

test("a node logs what it is when it is ready", ({ node, folder }) => {
  const lines = node.output().trim().split("\n").map((line) => JSON.parse(line));
  const ready = lines.find(({ msg }) => / ready in /.test(msg));
  const { version, nodeVersion, cluster, roles, listeners, dirs, configHash } = ready;
  assert.equal([roles, dirs], [["broker", "controller"], [folder]]);
  assert.is(listeners[0], `PLAINTEXT://${node.address}`);
  for (const one of [version, nodeVersion, cluster, configHash]) assert.is(typeof one, "string");
});

test("a port for metrics that was asked for and is taken ends the start", async ({ folder }) => {
  const server = createServer().listen(await freePort(), "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  const taken = `127.0.0.1:${typeof address === "object" ? address?.port : ""}`;
  const settings = [
    `listeners=PLAINTEXT://127.0.0.1:${await freePort()}`,
    `log.dirs=${folder}/other`,
    `odradek.metrics.listener=${taken}`,
  ];
  const { code, output } = await failedStart(settings.flatMap((one) => ["--override", one]));
  server.close();
  assert.is(code, 1, output);
  assert.match(output, new RegExp(`Cannot serve metrics on ${taken}: the port is in use; set `));
  assert.is(output.trim().split("\n").length, 1, output);
});

test("GET /metrics keeps the broker's sums when a topic goes", async ({ base, cluster }) => {
  await new Admin(cluster).deleteTopics(["counted"]);
  const name = "kafka_server_brokertopicmetrics_messagesin_total";
  const series = await scrapeUntil(base, (one) => !one.has(`${name}{topic="counted"}`));
  // The deletion also appends tombstones for the group's offsets.
  const internal = series.get(`${name}{topic="__consumer_offsets"}`) ?? 0;
  assert.is(series.get(name), RECORDS + internal);
});

test.run();
