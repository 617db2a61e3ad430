// All tested applications. `write-docs` lists them in docs/reference/applications.md.

import { unusable } from "../harness/command_line.ts";
import type { Application } from "./application.ts";
import { CLICKHOUSE } from "./drivers/clickhouse.ts";
import { DEBEZIUM } from "./drivers/debezium.ts";
import { flink } from "./drivers/flink.ts";
import { OPENTELEMETRY } from "./drivers/opentelemetry.ts";
import { FAUST, QUIX } from "./drivers/python_streams.ts";
import { RSYSLOG } from "./drivers/rsyslog.ts";
import { SPARK } from "./drivers/spark.ts";
import { spring } from "./drivers/spring.ts";

export const APPLICATIONS: readonly Application[] = [
  flink("flink", "2.2.1", "5.0.0-2.2"),
  flink("flink-1", "1.20.5", "3.4.0-1.20"),
  SPARK,
  DEBEZIUM,
  spring("spring", "classic"),
  spring("spring-consumer", "consumer"),
  CLICKHOUSE,
  OPENTELEMETRY,
  RSYSLOG,
  QUIX,
  FAUST,
];

export function applicationNamed(name: string): Application {
  const found = APPLICATIONS.find((one) => one.name === name);
  if (found !== undefined) return found;
  const names = APPLICATIONS.map((one) => one.name).join(", ");
  throw unusable(`Unknown application "${name}": expected one of ${names}`);
}
