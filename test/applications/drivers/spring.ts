// A Spring Boot service. Every tenth record passes two retry topics and a dead-letter topic.

import { deepEqual, equal } from "node:assert/strict";
import { unwrap } from "@odradek/client";
import type { Application, Pipeline } from "../application.ts";
import { copyGrants } from "../grants.ts";
import { installJava, JAVA } from "../install.ts";
import type { Trial } from "../trial.ts";

const VERSION = "4.2.0";

export function spring(name: string, protocol: "classic" | "consumer"): Application {
  return {
    name,
    product: "Spring Kafka",
    version: `Spring Boot ${VERSION}`,
    tested: `retry topics; dead letters; \`KafkaAdmin\`; \`group.protocol=${protocol}\``,
    delivery: "at least once",
    grants: [
      ...copyGrants(name),
      ["topic", `${name}.in-*`, ["Create", "Read", "Write"], "retry and dead-letter topics"],
      ["group", `${name}-retry-*`, ["Read"], "groups that begin with `GROUP-retry`"],
      ["group", `${name}-dlt`, ["Read"], "group `GROUP-dlt`"],
      [
        "topic",
        `${name}.audit`,
        ["Alter", "AlterConfigs"],
        "topics whose partitions and configs `KafkaAdmin` changes",
      ],
      [
        "topic",
        `${name}.in*`,
        ["DescribeConfigs"],
        "input, retry and dead-letter topics, with `modify-topic-configs`",
      ],
    ],
    async install() {
      const starter = `org.springframework.boot:spring-boot-starter-kafka:${VERSION}`;
      const classes = await installJava("SpringService.java", [starter]);
      return (trial) => start(trial, classes, protocol);
    },
  };
}

async function start(trial: Trial, classes: string, protocol: string): Promise<Pipeline> {
  const { name } = trial;
  const { admin } = trial.kafka;
  await trial.createTopics("in", "out", "audit");
  trial.write("application.properties", {
    ...trial.javaSettings("spring.kafka.properties."),
    "service.name": name,
    "logging.level.root": "WARN",
    "spring.kafka.bootstrap-servers": trial.bootstrap,
    "spring.kafka.admin.modify-topic-configs": "true",
    "spring.kafka.consumer.auto-offset-reset": "earliest",
    "spring.kafka.consumer.properties.group.protocol": protocol,
  });
  trial.spawn([...JAVA, "-cp", classes, "applications.SpringService"]);
  return {
    async verify(count) {
      const failing = new Set(Array.from({ length: count / 10 }, (_, i) => `${i * 10}`));
      for (const suffix of ["retry-500", "retry-1000", "dlt"]) {
        const records = await trial.read(`${name}.in-${suffix}`);
        deepEqual(new Set(records.map(({ value }) => value)), failing);
      }
      const audit = { type: "topic", name: `${name}.audit` } as const;
      const described = unwrap((await admin.describeTopics([audit.name])).get(audit.name));
      equal(described.partitions.length, 4);
      const configs = unwrap((await admin.describeConfigs([audit])).get(audit));
      equal(configs.find((entry) => entry.name === "retention.ms")?.value, "3600000");
      const group = (await admin.listGroups()).find(({ groupId }) => groupId === name);
      equal(group?.type.toLowerCase(), protocol);
      await trial.untilCommitted(count);
    },
  };
}
