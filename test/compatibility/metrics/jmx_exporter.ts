// Kafka under Prometheus' JMX exporter, with rules that give the same names as Strimzi's example.
// They also export the coordinators and quotas, which that example leaves out.

import { globSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { QUICK_JAVA } from "../../harness/java/kafka.ts";
import { mavenClasses } from "../../harness/java/maven.ts";
import { kafkaWith, type Software } from "../../harness/software.ts";

const AGENT = "io.prometheus.jmx:jmx_prometheus_javaagent:1.0.1";
const WORD = "([^,=<>]+)";
const YAMMER = String.raw`kafka\.([\w.]+)<type=${WORD}, name=${WORD}`;

/** One rule for each number of tags. In `name` and `labels`, `@` is the attribute's group. */
function rules(
  [bean, attribute]: readonly [string, string],
  name: string,
  labels: Readonly<Record<string, string>> = {},
): object[] {
  const groups = bean.split("(").length - 1;
  return [0, 1, 2, 3].map((tags) => {
    const filled = (text: string) => text.replace("@", () => `$${groups + 2 * tags + 1}`);
    const pairs = Array.from({ length: tags }, (_, i) => groups + 2 * i + 1);
    return {
      pattern: `${bean}${`, ${WORD}=([^,<>]*)`.repeat(tags)}><>${attribute}`,
      name: filled(name),
      type: /total/.test(name + attribute) ? "COUNTER" : "GAUGE",
      cache: true,
      labels: Object.fromEntries([
        ...pairs.map((at) => [`$${at}`, `$${at + 1}`]),
        ...Object.entries(labels).map(([key, value]) => [key, filled(value)]),
      ]),
    };
  });
}

function serverRules(type: string, name: string): object[] {
  return [String.raw`([\w-]+-total):`, String.raw`([\w-]+):`].flatMap((attribute) =>
    rules([`kafka.server<type=${type}`, attribute], `kafka_server_${name}_@`),
  );
}

const RULES = [
  {
    pattern: "kafka.server<type=raft-metrics><>current-state: (.+)",
    name: "kafka_server_raftmetrics_current_state",
    value: 1,
    labels: { current_state: "$1" },
  },
  ...rules([`${YAMMER}Percent`, "(?:MeanRate|Value)"], "kafka_$1_$2_$3_percent"),
  ...rules([`${YAMMER}PerSec`, "Count"], "kafka_$1_$2_$3_total"),
  ...rules([YAMMER, "Value"], "kafka_$1_$2_$3"),
  ...rules([YAMMER, "Count"], "kafka_$1_$2_$3_count"),
  ...rules([YAMMER, "(99)thPercentile"], "kafka_$1_$2_$3", { quantile: "0.@" }),
  ...["raft-metrics", "raft-channel-metrics", "broker-metadata-metrics"].flatMap((type) =>
    serverRules(type, type.replaceAll("-", "")),
  ),
  ...serverRules(
    String.raw`([\w-]+-metrics|Produce|Fetch|Request|ControllerMutation|\w+Replication)`,
    "$1",
  ),
];

/** Returns Kafka for a node that serves its metrics at `address`. */
export async function exportedKafka(folder: string): Promise<(address: string) => Software> {
  const jar = globSync(await mavenClasses([AGENT])).find((path) => path.includes("javaagent"));
  const file = join(folder, "jmx_exporter.yml");
  const config = { lowercaseOutputName: true, includeObjectNames: ["kafka.*:*"], rules: RULES };
  await writeFile(file, JSON.stringify(config));
  return (address) => kafkaWith({ jvm: [...QUICK_JAVA, `-javaagent:${jar}=${address}:${file}`] });
}
