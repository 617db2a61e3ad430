// Three workers of Kafka Connect in distributed mode, with exactly-once sources, and what they are
// asked by HTTP.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { kafkaClassesWith, QUICK_JAVA } from "../harness/java/kafka.ts";
import { freePort } from "../harness/ports.ts";
import { RestartedProgram } from "../harness/restarted_program.ts";
import { until } from "../harness/wait.ts";

export interface Worker {
  /** As Connect tells it: `127.0.0.1:port`. */
  readonly id: string;
  readonly program: RestartedProgram;
}

export interface WorkersPlace {
  /** For settings and libraries. */
  readonly folder: string;
  /** The addresses of the nodes. */
  readonly addresses: string;
}

const CONNECTOR = "lines";
const WORKERS = [1, 2, 3] as const;

export async function startWorkers({ folder, addresses }: WorkersPlace): Promise<Worker[]> {
  const classes = await kafkaClassesWith("connect-file");
  return await Promise.all(WORKERS.map(() => startWorker(folder, classes, addresses)));
}

async function startWorker(folder: string, classes: string, addresses: string): Promise<Worker> {
  const port = await freePort();
  const id = `127.0.0.1:${port}`;
  const settings = [
    `bootstrap.servers=${addresses}`,
    `listeners=http://${id}`,
    "rest.advertised.host.name=127.0.0.1",
    "group.id=connect",
    "exactly.once.source.support=enabled",
    ...["config", "offset", "status"].map((one) => `${one}.storage.topic=connect-${one}`),
    "offset.storage.partitions=3",
    ...["key", "value"].map(
      (one) => `${one}.converter=org.apache.kafka.connect.storage.StringConverter`,
    ),
    "scheduled.rebalance.max.delay.ms=1000",
    "session.timeout.ms=10000",
    "offset.flush.interval.ms=1000",
    "plugin.discovery=only_scan",
  ];
  const path = join(folder, `worker-${port}.properties`);
  await writeFile(path, settings.join("\n"));
  const main = "org.apache.kafka.connect.cli.ConnectDistributed";
  const command = ["java", ...QUICK_JAVA, "-Xmx320M", "-cp", classes, main, path];
  return { id, program: new RestartedProgram({ name: `worker ${port}`, command }) };
}

/** A source that writes the lines of a file into a topic. */
export async function createConnector(
  workers: readonly Worker[],
  { file, topic }: { readonly file: string; readonly topic: string },
): Promise<void> {
  const config = {
    "connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector",
    "exactly.once.support": "required",
    "tasks.max": "1",
    topic,
    file,
  };
  const ask = {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(config),
  };
  let answer = "none";
  await until(
    () => `the connector's creation: ${answer}\n${workers[0]?.program.remarks}`,
    async () => {
      const response = await answerOf(workers, "config", ask);
      if (response !== undefined) answer = `${response.status} ${await response.text()}`;
      return response?.ok === true;
    },
  );
}

/** Who runs the only task of the source. */
export async function workerOfTask(workers: readonly Worker[]): Promise<Worker> {
  let found: Worker | undefined;
  await until(
    () => "the task's worker",
    async () => {
      const response = await answerOf(workers, "status");
      if (response?.ok !== true) return false;
      const { tasks } = (await response.json()) as { tasks: { worker_id: string }[] };
      found = workers.find(({ id }) => id === tasks[0]?.worker_id);
      return found !== undefined;
    },
  );
  return found as Worker;
}

/** The response of the first worker that responds; undefined if none does yet. */
async function answerOf(
  workers: readonly Worker[],
  what: string,
  options: RequestInit = {},
): Promise<Response | undefined> {
  for (const { id } of workers) {
    try {
      return await fetch(`http://${id}/connectors/${CONNECTOR}/${what}`, options);
    } catch {
      // It has not started yet, or is away.
    }
  }
  return undefined;
}
