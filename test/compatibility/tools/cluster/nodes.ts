// The nodes of a cluster, started one by one: ours, or Apache Kafka's.

import { spawn } from "node:child_process";
import { dirname, join } from "node:path";
import { type NodeProcess, startProcess } from "../../../harness/processes.ts";
import type { Tools } from "../tools.ts";
import { dataDirOf, fileOf, type Place, settingsOf } from "./place.ts";

/** Machines that do much else are slow. */
const READY_MS_MAX = 180_000;

type Running = Pick<NodeProcess, "stop" | "kill" | "output">;

export class ToolNodes implements AsyncDisposable {
  readonly place: Place;
  readonly #start: (id: number) => Promise<Running>;
  readonly #running = new Map<number, Running>();

  constructor(place: Place, start: (id: number) => Promise<Running>) {
    this.place = place;
    this.#start = start;
  }

  async start(...ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map(async (id) => this.#running.set(id, await this.#start(id))));
  }

  /** In order. */
  async stop(...ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#running.get(id)?.stop()));
    for (const id of ids) this.#running.delete(id);
  }

  async kill(id: number): Promise<void> {
    await this.#running.get(id)?.kill();
    this.#running.delete(id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.kill(id)));
  }
}

export function ourNodes(place: Place): ToolNodes {
  return new ToolNodes(place, (id) =>
    startProcess({
      port: place.port + id - 1,
      dataDir: dataDirOf(place, id),
      overrides: settingsOf(place, id),
    }));
}

export async function kafkaNodes(place: Place, tools: Tools): Promise<ToolNodes> {
  const { output } = await tools.peer(["classpath"]);
  const classes = output.trim();
  const log = join(dirname(dirname(classes)), "log4j2-info.properties");
  const machine = ["-Xms128M", "-Xmx512M", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"];
  const args = [...machine, `-Dlog4j2.configurationFile=${log}`, "-cp", classes, "kafka.Kafka"];
  return new ToolNodes(place, (id) => startKafka([...args, fileOf(place, id)]));
}

async function startKafka(args: readonly string[]): Promise<Running> {
  const child = spawn("java", args, { stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  const ended = new Promise<number | null>((resolve) => child.once("exit", resolve));
  const end = (): void => void child.kill("SIGKILL");
  process.once("exit", end);
  child.once("exit", () => process.off("exit", end));
  await new Promise<void>((resolve, reject) => {
    const timer = setTimeout(end, READY_MS_MAX);
    const take = (chunk: Buffer): void => {
      output += chunk.toString();
      if (!output.includes("Kafka Server started")) return;
      clearTimeout(timer);
      resolve();
    };
    child.stdout.on("data", take);
    child.stderr.on("data", take);
    child.once("error", reject);
    void ended.then((code) => reject(new Error(`exit ${code}:\n${output}`)));
  });
  const told = async (signal: NodeJS.Signals): Promise<number | null> => {
    child.kill(signal);
    return await ended;
  };
  return {
    output: () => output,
    stop: () => told("SIGTERM"),
    kill: async () => void await told("SIGKILL"),
  };
}
