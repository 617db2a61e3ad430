// Java's clients saturate the first reactor over TLS. The others start, the coordinators spread,
// and the connections follow them, without a lost record or commit.
// Runs in test:full, for about 60 s.
// Runs alone, as a load test.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect } from "@odradek/client";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { javaLogging, kafkaClasses } from "../../harness/java/kafka.ts";
import { freePort, LOOPBACK } from "../../harness/ports.ts";
import { LAZY_REACTORS } from "../../harness/processes.ts";
import { pemFile } from "../../harness/security.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { eventually } from "../../harness/wait.ts";

/** With fewer, a saturated reactor keeps cheap requests: see `SPARE_REACTORS_MIN`. */
const REACTORS = 4;
const SPREAD_MS_MAX = 120_000;
const TOPICS = [
  { name: "committed", partitions: 200 },
  ...[0, 8, 16, 24].map((last) => ({ name: `numbers-${last}`, partitions: last + 1 })),
];

/** The open, the opened and the closed connections of the TLS listener, by reactor. */
async function connectionCounts(metrics: string): Promise<[number[], number[], number[]]> {
  const lines = (await (await fetch(`http://${metrics}/metrics`)).text()).split("\n");
  const samples = (name: string): number[] =>
    lines
      .filter((line) => line.includes(`_connection_${name}{listener="SSL"`))
      .map((line) => Number(line.split(" ").at(-1)));
  return [samples("count"), samples("creation_total"), samples("close_total")];
}

test("coordinators spread and TLS connections move under Java's clients", async () => {
  const classes = await kafkaClasses();
  const metrics = `${LOOPBACK}:${await freePort()}`;
  const config = [
    `odradek.reactors=${REACTORS}`,
    LAZY_REACTORS,
    `odradek.metrics.listener=${metrics}`,
    // A reactor that waits for the disk has spare time.
    "odradek.fsync=kafka",
  ];
  await using nodes = await startCluster({ nodes: 1, isSecure: true, config });
  await using cluster = connect(nodes.addresses);
  await ensureTopics(cluster.admin, TOPICS);
  const settings = [
    `bootstrap.servers=${nodes.addressOf(1, "SSL")}`,
    "security.protocol=SSL",
    "ssl.truststore.type=PEM",
    `ssl.truststore.location=${pemFile("ca")}`,
  ];
  const program = join(import.meta.dirname, "BusyClients.java");
  const java = ["java", "-Xmx512M", "-XX:+UseSerialGC", ...javaLogging("warn"), "-cp", classes];
  // A reactor that waits for a core does not count as saturated, so the clients must yield.
  using clients = spawn("nice", ["-n", "19", ...java, program, ...settings]);
  const ended = Promise.all([once(clients, "exit"), text(clients.stdout), text(clients.stderr)]);
  const whileRunning = (check: () => unknown) =>
    eventually(() => clients.exitCode !== null || check(), SPREAD_MS_MAX);
  await whileRunning(() => assert.match(nodes.logOf(1), "Started the remaining reactors"));
  await whileRunning(() => assert.match(nodes.logOf(1), "of coordinators to their home reactors"));
  await whileRunning(async () => {
    const [open, opened, closed] = await connectionCounts(metrics);
    // A reactor has more connections than it has accepted only if others have moved to it.
    const arrivals = open.map((count, i) => count - (opened[i] ?? 0) + (closed[i] ?? 0));
    assert.ok(Math.max(...arrivals.slice(1)) > 0, `No TLS connection has moved: ${arrivals}`);
  });
  clients.stdin.end();
  const [[status], output, log] = await ended;
  assert.is(status, 0, log);
  assert.is(output.match(/: [1-9]\d* (commits|records)/g)?.length, 12, output);
  assert.not.match(nodes.logOf(1), '"level":"error"');
});

test.run();
