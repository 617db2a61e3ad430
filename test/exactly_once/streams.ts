// Two instances of a Kafka Streams application count words with exactly_once_v2, while the group's
// coordinator and an instance are killed. Every count must be reported once and in order, so the
// output is the same on Odradek and on Kafka.

import { connect } from "@odradek/client";
import type { TestCluster } from "../harness/cluster.ts";
import { pause } from "../harness/wait.ts";
import { coordinatorOf, StreamsApplication } from "./streams_group.ts";

export interface StreamsOptions {
  readonly nodes: TestCluster;
  readonly lines: number;
  readonly log: (line: string) => void;
  /** The application's `group.protocol`. */
  readonly protocol: "classic" | "streams";
}

const PHASES = 4;
/** How long the reader waits for duplicates after the last expected count. */
const QUIET_MS = 10_000;

/** Returns the problems found. */
export async function runStreams(options: StreamsOptions): Promise<string[]> {
  const { nodes, lines, log, protocol } = options;
  await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
  const { addresses, folder } = nodes;
  await using app = await StreamsApplication.create({ cluster, addresses, folder, protocol });
  const { words } = app;
  const progress = (): string => `${words.told} of ${words.expected} counts are reported`;
  const awaitTasks = async (): Promise<void> => {
    if (protocol === "streams") log(await app.waitForTasks());
  };
  /** Runs `event` as soon as the first counts of new lines are reported, while more are written. */
  const phase = async (event: () => Promise<unknown>): Promise<void> => {
    const started = app.settle(words.expected + 1);
    await Promise.all([words.writeLines(Math.ceil(lines / PHASES)), started.then(event)]);
    await app.settle();
  };
  app.start(1);
  app.start(2);
  await phase(awaitTasks);
  const coordinator = await coordinatorOf(cluster);
  await phase(async () => {
    log(`${progress()}; node ${coordinator}, the coordinator, is killed`);
    await nodes.kill(coordinator);
  });
  await awaitTasks();
  log(`node ${await coordinatorOf(cluster)} is the coordinator`);
  await phase(async () => {
    log(`${progress()}; instance 1 is killed`);
    await app.stop(1, "SIGKILL");
  });
  await awaitTasks();
  log(`${progress()}; node ${coordinator} and instance 1 restart`);
  await nodes.start(coordinator);
  app.start(1);
  await phase(awaitTasks);
  await pause(QUIET_MS);
  log(`${progress()}; their digest is ${words.digest()}`);
  return app.problems();
}
