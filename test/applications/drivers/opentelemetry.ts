// The Kafka receiver and exporter of the OpenTelemetry Collector: lines become OTLP logs, and back.

import { pemFile } from "../../harness/security.ts";
import type { Application, Pipeline } from "../application.ts";
import { installGo } from "../install.ts";
import { PASSWORD, type Trial } from "../trial.ts";

const VERSION = "0.165.1";
const REPOSITORY = "github.com/open-telemetry/opentelemetry-collector-contrib";

export const OPENTELEMETRY: Application = {
  name: "otel",
  product: "OpenTelemetry Collector",
  version: VERSION,
  tested: "its Kafka receiver and exporter, as libraries, with raw and OTLP logs",
  delivery: "at least once",
  grants: [
    ["topic", "otel.in", ["Read"], "input topics"],
    ["topic", "otel.out", ["Write"], "output topics"],
    ["group", "otel*", ["Read"], "the receivers' groups"],
    [
      "topic",
      "otel.otlp",
      ["Create", "Read", "Write"],
      "an auto-created topic between two pipelines",
    ],
  ],
  async install() {
    const parts = ["exporter/kafkaexporter", "receiver/kafkareceiver"];
    const modules = parts.map((part) => `${REPOSITORY}/${part}@v${VERSION}`);
    const executable = await installGo("collector.go", modules);
    return (trial) => start(trial, executable);
  },
};

async function start(trial: Trial, executable: string): Promise<Pipeline> {
  await trial.createTopics("in", "out");
  const client = {
    brokers: trial.bootstrap.split(","),
    tls: { ca_file: pemFile("ca") },
    auth: { sasl: { mechanism: "SCRAM-SHA-512", username: trial.name, password: PASSWORD } },
  };
  const encodingOf = (topic: string) => (topic === "otel.otlp" ? "otlp_proto" : "raw");
  const copy = (group: string, from: string, to: string): void => {
    const receiver = {
      ...client,
      group_id: group,
      initial_offset: "earliest",
      logs: { topics: [from], encoding: encodingOf(from) },
    };
    const exporter = {
      ...client,
      // The default, 1, loses records when a leader is killed.
      producer: { required_acks: -1 },
      logs: { topic: to, encoding: encodingOf(to) },
    };
    trial.spawn([executable, trial.write(`${group}.json`, JSON.stringify({ receiver, exporter }))]);
  };
  copy("otel", "otel.in", "otel.otlp");
  copy("otel-otlp", "otel.otlp", "otel.out");
  return { verify: (count) => trial.untilCommitted(count) };
}
