// Two instances of a Kafka Streams application count words with exactly_once_v2, while the group's
// coordinator and an instance are killed. Every count must be reported once and in order, so the
// output is the same on Odradek and on Kafka.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, connect, Producer, unwrap } from "@odradek/client";
import { pause } from "../chaos/settled.ts";
import { runCommand } from "../clients/run_command.ts";
import { QUICK_JAVA, readCommitted } from "./committed_reader.ts";
import { CountedWords } from "./counted_words.ts";
import { kafkaVersion, mavenClasses } from "./maven.ts";
import type { KillableNodes } from "./nodes.ts";
import { RestartedProgram } from "./restarted_program.ts";
import { coordinatorOf, waitForStandbys } from "./streams_group.ts";

export interface StreamsOptions {
  readonly nodes: KillableNodes;
  /** The reference's script. */
  readonly peer: string;
  readonly lines: number;
  readonly log: (line: string) => void;
  /** The application's `group.protocol`. */
  readonly protocol: "classic" | "streams";
}

const SOURCE = fileURLToPath(new URL("programs/WordCounts.java", import.meta.url));
/** The `application.id` in the source. */
const GROUP_ID = "word-counts";
/** Nothing is late here, however slow the machine: only lost. */
const DELIVERY_MS_MAX = 3_600_000;
/** Whatever is told too often comes soon. */
const QUIET_MS = 10_000;

/** What is wrong; empty: all is well. */
export async function runStreams(options: StreamsOptions): Promise<string[]> {
  const { nodes, peer, lines, log, protocol } = options;
  const classes = await compiled(join(nodes.folder, "streams"), peer);
  await using cluster = connect(nodes.addresses);
  await using producer = new Producer(cluster, { deliveryTimeoutMs: DELIVERY_MS_MAX });
  await createTopics(new Admin(cluster));
  const words = new CountedWords(producer);
  await words.writeKinds();
  const [first, second] = ["1", "2"].map((name) => startInstance(name, classes, options)) as [
    RestartedProgram,
    RestartedProgram,
  ];
  const reader = readCommitted({
    ...{ name: "reader", peer, addresses: nodes.addresses, topic: "counts", withKeys: true },
    take: (line) => words.take(line),
  });
  const programs = [first, second, reader];
  const told = (): string => `${words.told} of ${words.expected} counts are reported`;
  const awaitStandbys = async (): Promise<void> => {
    if (protocol === "streams") log(await waitForStandbys(cluster, GROUP_ID, programs));
  };
  const third = Math.floor(lines / 3);
  try {
    await words.writeLines(third);
    await words.settle(0.5, programs);
    await awaitStandbys();
    const coordinator = await coordinatorOf(cluster, GROUP_ID);
    log(`${told()}; node ${coordinator}, the coordinator, is killed`);
    await nodes.kill(coordinator);
    await words.writeLines(third);
    await words.settle(0.75, programs);
    log(`${told()}; instance 1 is killed`);
    first.kill();
    await words.writeLines(lines - 2 * third);
    await nodes.restart(coordinator);
    await words.settle(1, programs);
    await awaitStandbys();
    await pause(QUIET_MS);
    log(told());
    return [...programs.flatMap(({ failures }) => failures), ...words.problems()];
  } finally {
    await Promise.all(programs.map((program) => program.stop()));
  }
}

async function createTopics(admin: Admin): Promise<void> {
  const topics = ["lines", "kinds", "counts"].map((name) => ({
    name,
    partitions: 3,
    replicationFactor: 3,
  }));
  const created = await admin.createTopics(topics);
  for (const topic of topics) unwrap(created.get(topic));
}

function startInstance(name: string, classes: string, options: StreamsOptions): RestartedProgram {
  const { nodes, protocol } = options;
  const machine = ["java", ...QUICK_JAVA, "-cp", classes, "WordCounts"];
  const state = join(nodes.folder, `state-${name}`);
  const command = [...machine, nodes.addresses, state, protocol, `127.0.0.1:${name}`];
  return new RestartedProgram({ name: `instance ${name}`, command });
}

async function compiled(folder: string, peer: string): Promise<string> {
  const version = await kafkaVersion(peer);
  const libraries = await mavenClasses(folder, [
    `org.apache.kafka:kafka-streams:${version}`,
    "org.slf4j:slf4j-simple:1.7.36",
  ]);
  const classes = join(folder, "classes");
  await mkdir(classes);
  await runCommand("javac", ["-cp", libraries, "-d", classes, SOURCE]);
  return `${classes}:${libraries}`;
}
