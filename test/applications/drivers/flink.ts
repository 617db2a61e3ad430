// Flink commits a transaction after its checkpoint. If the job dies in between, its successor
// commits the transaction with the old producer id, so the brokers must have kept it open.

import { equal, ok } from "node:assert/strict";
import { globSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../harness/ports.ts";
import { pause } from "../../harness/wait.ts";
import type { Application, Pipeline } from "../application.ts";
import { copyGrants } from "../grants.ts";
import { findJava, installJava, JAVA_OPTIONS } from "../install.ts";
import type { Trial } from "../trial.ts";

/** The exit status of the planned crash in FlinkJob.java. */
const CRASH_STATUS = 9;
/** Long enough for the brokers to check twice whether the open transactions hang. */
const DOWNTIME_MS = 75_000;

export function flink(name: string, version: string, connector: string): Application {
  return {
    name,
    product: "Flink",
    version: `${version}, connector ${connector}`,
    tested: "a crash between checkpoint and commit; a restore with another parallelism",
    delivery: "exactly once",
    grants: [
      ...copyGrants(name),
      ["transactionalId", `${name}.sink-*`, ["Write"], "transactional ids with the sink's prefix"],
    ],
    async install() {
      const parts = ["clients", "streaming-java", "connector-base"];
      // The Kafka client of Flink 1 cannot use SASL on Java 24 or later.
      const release = version.startsWith("1.") ? 17 : undefined;
      const java = release === undefined ? "java" : await findJava(release);
      const artifacts = [
        ...parts.map((part) => `org.apache.flink:flink-${part}:${version}`),
        `org.apache.flink:flink-connector-kafka:${connector}`,
        "org.slf4j:slf4j-simple:1.7.36",
      ];
      const classes = await installJava("FlinkJob.java", artifacts, release);
      return (trial) => start(trial, java, classes);
    },
  };
}

async function start(trial: Trial, java: string, classes: string): Promise<Pipeline> {
  await trial.createTopics("in", "out");
  trial.write("client.properties", trial.javaSettings());
  const command = [
    ...[
      java,
      ...JAVA_OPTIONS,
      `-Djava.io.tmpdir=${trial.folder}`,
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
    ],
    "--add-opens=java.base/java.util=ALL-UNNAMED",
    ...["-cp", classes, "applications.FlinkJob", trial.name, `${await freePorts(2)}`],
  ];
  const job = trial.spawn([...command, "2"]);
  const positions = async (isolation?: "read_uncommitted") =>
    new Set((await trial.read(`${trial.name}.out`, isolation)).map((one) => one.position));
  let pending = new Set<string>();
  return {
    async suspend() {
      job.isExitExpected = true;
      const trigger = trial.write("crash", "");
      await trial.until("the planned crash", () => job.exit !== undefined);
      equal(job.exit, CRASH_STATUS);
      rmSync(trigger);
    },
    async resume() {
      await pause(DOWNTIME_MS);
      pending = (await positions("read_uncommitted")).difference(await positions());
      const [latest = ""] = globSync(join(trial.folder, "checkpoints/*/chk-*/_metadata")).sort(
        (a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs,
      );
      trial.spawn([...command, "1", latest]);
    },
    async verify(count) {
      ok(!pending.isDisjointFrom(await positions()), "The restore committed no open transaction");
      await trial.untilCommitted(count);
    },
  };
}
