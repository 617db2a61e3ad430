// Spark plans ranges of offsets, and fails if it cannot read them. Its input therefore has the gaps
// of aborted transactions, also at the end of each partition.

import { equal, rejects } from "node:assert/strict";
import { text, topic } from "@odradek/client";
import { freePorts } from "../../harness/ports.ts";
import type { Application, Pipeline } from "../application.ts";
import { installJava, JAVA } from "../install.ts";
import { PARTITIONS, type Trial } from "../trial.ts";

const VERSION = "4.3.0";
const OPENED_PACKAGES = [
  ...["java.lang", "java.lang.invoke", "java.nio", "java.util"],
  ...["sun.nio.ch", "sun.security.action", "sun.util.calendar"],
];

export const SPARK: Application = {
  name: "spark",
  product: "Spark",
  version: VERSION,
  tested:
    "Structured Streaming over aborted transactions; a pattern with a new topic; " +
    "a restart from a checkpoint; a start by time",
  delivery: "at least once",
  grants: [
    ["topic", "spark.in*", ["Read"], "input topics"],
    ["topic", "spark.out", ["Write"], "output topics"],
  ],
  async install() {
    const parts = ["sql", "sql-kafka-0-10"];
    const artifacts = parts.map((part) => `org.apache.spark:spark-${part}_2.13:${VERSION}`);
    const classes = await installJava("SparkJob.java", artifacts);
    return (trial) => start(trial, classes);
  },
};

async function start(trial: Trial, classes: string): Promise<Pipeline> {
  await trial.createTopics("in-1", "in-timed", "out");
  trial.write("client.properties", trial.javaSettings("kafka."));
  const command = [
    ...["env", "SPARK_LOCAL_IP=127.0.0.1", ...JAVA, `-Djava.io.tmpdir=${trial.folder}`],
    ...OPENED_PACKAGES.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
    ...["-cp", classes, "applications.SparkJob", `${await freePorts(2)}`],
  ];
  // The batch query starts inside a compressed batch.
  const firstMs = Date.now() - 60_000;
  await trial.kafka.producer({ compression: "zstd" }).sendAll(
    topic("spark.in-timed", { value: text }),
    Array.from({ length: 200 }, (_, i) => ({ value: "x", partition: 0, timestamp: firstMs + i })),
  );
  const job = trial.spawn([...command, `${firstMs + 150}`]);
  const producer = trial.kafka.producer({ transactionalId: "spark-input", compression: "zstd" });
  let inputName = "spark.in-1";
  return {
    async send(numbers) {
      const input = topic(inputName, { value: text });
      const headers = [{ key: "empty", value: null }];
      const records = numbers.map((n) => ({ value: `${n}`, partition: n % PARTITIONS, headers }));
      await producer.transaction((transaction) => transaction.sendAll(input, records));
      const aborted = producer.transaction(async (transaction) => {
        await transaction.sendAll(
          input,
          records.map((record) => ({ ...record, value: "-1" })),
        );
        throw new Error("planned abort");
      });
      await rejects(aborted, /planned abort/);
    },
    suspend: () => job.stop("SIGKILL"),
    async resume() {
      await trial.createTopics("in-2");
      inputName = "spark.in-2";
      trial.spawn(command);
    },
    async verify() {
      equal(/Records since the timestamp: (\d+)/.exec(trial.log)?.[1], "50");
      const first = (await trial.read("spark.out")).filter(({ value }) => value === "0");
      equal(first.length, 1, "The restart did not continue from the checkpoint");
    },
  };
}
