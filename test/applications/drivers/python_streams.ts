// Quix Streams and Faust count records by key, lose their local state, and restore it from the
// changelog. An output record is the number and the count of its key.

import { ok } from "node:assert/strict";
import { join } from "node:path";
import { removeFolder } from "../../harness/folders.ts";
import type { Application, Pipeline } from "../application.ts";
import { KEYS } from "../flow.ts";
import { copyGrants } from "../grants.ts";
import { installPython } from "../install.ts";
import type { Trial } from "../trial.ts";

const QUIX_VERSION = "3.28.2";
/** 2.12.2 and 2.15.1 hang when their group coordinator dies: see docs/reference/applications.md. */
const CONFLUENT_KAFKA_VERSION = "2.9.0";
/** The newest for which that confluent-kafka is built. */
const QUIX_PYTHON_VERSION = "3.13";
const FAUST_VERSION = "0.15.3";
/** Faust cannot import 0.15.0, and with 0.12.0 it sends versions that Kafka 4 has removed. */
const AIOKAFKA_VERSION = "0.14.0";
/** The newest for which that aiokafka is built. */
const FAUST_PYTHON_VERSION = "3.14";
const QUIX_INTERNAL = ["Create", "Read", "Write", "DescribeConfigs"] as const;

export const QUIX: Application = {
  name: "quix",
  product: "Quix Streams",
  version: `${QUIX_VERSION}, confluent-kafka ${CONFLUENT_KAFKA_VERSION}`,
  tested: "repartitioning; recovery of state from the changelog",
  delivery: "exactly once",
  grants: [
    ["topic", "quix.in", ["Read", "DescribeConfigs"], "input topics"],
    ["topic", "quix.out", ["Write", "DescribeConfigs"], "output topics"],
    ["group", "quix", ["Read"], "its group"],
    [
      "topic",
      "repartition__quix--*",
      QUIX_INTERNAL,
      "topics that begin with `repartition__GROUP--`",
    ],
    ["topic", "changelog__quix--*", QUIX_INTERNAL, "topics that begin with `changelog__GROUP--`"],
    ["transactionalId", "quix", ["Write"], "the `transactional.id` in `producer_extra_config`"],
  ],
  async install() {
    const client = `confluent-kafka==${CONFLUENT_KAFKA_VERSION}`;
    const packages = [`quixstreams==${QUIX_VERSION}`, client];
    const command = await installPython("quix_count.py", packages, QUIX_PYTHON_VERSION);
    return (trial) => start(trial, command, QUIX);
  },
};

export const FAUST: Application = {
  name: "faust",
  product: "Faust",
  version: `faust-streaming ${FAUST_VERSION}, aiokafka ${AIOKAFKA_VERSION}`,
  tested: "recovery of a table from the changelog",
  delivery: "at least once",
  grants: [
    ...copyGrants("faust"),
    [
      "topic",
      "faust-counts-changelog",
      ["Create", "Read", "Write"],
      "topics `APP-TABLE-changelog`",
    ],
    ["topic", "faust-__assignor-__leader", ["Create", "Read"], "topic `APP-__assignor-__leader`"],
  ],
  async install() {
    const packages = [`faust-streaming==${FAUST_VERSION}`, `aiokafka==${AIOKAFKA_VERSION}`];
    const command = await installPython("faust_count.py", packages, FAUST_PYTHON_VERSION);
    return (trial) => start(trial, [...command, "worker"], FAUST);
  },
};

async function start(
  trial: Trial,
  command: readonly string[],
  { delivery }: Application,
): Promise<Pipeline> {
  await trial.createTopics("in", "out");
  trial.write("client.json", JSON.stringify(trial.librdkafkaSettings()));
  const first = trial.spawn(command);
  return {
    suspend: () => first.stop("SIGTERM"),
    async resume() {
      await removeFolder(join(trial.folder, "state"));
      trial.spawn(command);
    },
    async verify(sent) {
      await trial.untilCommitted(sent);
      for (const { value } of await trial.read(`${trial.name}.out`)) {
        const [number = 0, count = 0] = (value ?? "").split(" ").map(Number);
        const expected = Math.floor(number / KEYS) + 1;
        const isValid = delivery === "exactly once" ? count === expected : count >= expected;
        ok(isValid, `Record ${number} has the count ${count}: expected ${expected}`);
      }
    },
  };
}
