// A container of the image, with its port 9092 on a free loopback port.

import { connect, text, topic } from "@odradek/client";
import * as assert from "uvu/assert";
import { freePort } from "../../harness/ports.ts";
import { runCommand } from "../../harness/run_command.ts";
import { until } from "../../harness/wait.ts";
import { docker } from "../project.ts";

export const IMAGE = "odradek";
export type Variables = Readonly<Record<string, string>>;
export type Security = Parameters<typeof connect>[1];

export interface ContainerOptions {
  /** `{address}` in a value becomes the address on the host. */
  readonly env?: Variables;
  readonly flags?: readonly string[];
  readonly command?: readonly string[];
}

export interface Container extends AsyncDisposable {
  readonly address: string;
  readonly isRunning: boolean;
  /** Up to the ready line or the exit. */
  readonly log: string;
  shell(command: string): Promise<string>;
}

/** The usual single node, without a data directory. */
export function singleNode(prefix = "KAFKA_"): Variables {
  const keys = {
    NODE_ID: "1",
    PROCESS_ROLES: "broker,controller",
    LISTENERS: "CLIENT://:9092,CONTROLLER://:9093,INTERNAL://:9094",
    ADVERTISED_LISTENERS: "CLIENT://{address},INTERNAL://localhost:9094",
    LISTENER_SECURITY_PROTOCOL_MAP: "CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT",
    INTER_BROKER_LISTENER_NAME: "INTERNAL",
    CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    CONTROLLER_QUORUM_VOTERS: "1@localhost:9093",
  };
  return Object.fromEntries(Object.entries(keys).map(([key, value]) => [prefix + key, value]));
}

/** Resolves when the node is ready or has exited. */
export async function tryContainer(options: ContainerOptions): Promise<Container> {
  const { env = {}, flags = [], command = [] } = options;
  const address = `127.0.0.1:${await freePort()}`;
  const variables = Object.entries(env).map(
    ([name, value]) => `--env=${name}=${value.replace("{address}", address)}`,
  );
  const all = [`--publish=${address}:9092`, ...variables, ...flags];
  const id = (await docker("run", "--detach", ...all, IMAGE, ...command)).trim();
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void (await docker("rm", "--force", "--volumes", id)));
  const state = await until("the container is ready or exits", async () => {
    const isRunning = (await docker("inspect", "--format={{.State.Running}}", id)) === "true\n";
    const log = await runCommand("sh", ["-c", `docker logs ${id} 2>&1`]);
    return (!isRunning || log.includes(" ready in ")) && { isRunning, log };
  });
  const owned = stack.move();
  return {
    ...state,
    address,
    shell: (line) => docker("exec", id, "/bin/sh", "-c", line),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

export async function startContainer(options: ContainerOptions): Promise<Container> {
  const container = await tryContainer(options);
  if (container.isRunning) return container;
  await container[Symbol.asyncDispose]();
  throw new Error(`The container exited:\n${container.log}`);
}

export async function assertRejected(options: ContainerOptions, remedy: string): Promise<void> {
  await using container = await tryContainer(options);
  assert.ok(!container.isRunning && container.log.includes(remedy), container.log);
}

/** Appends a record to the topic `orders`, and returns all of its values. */
export async function appendAndRead(
  address: string,
  value: string,
  security?: Security,
): Promise<unknown[]> {
  const orders = topic("orders", { value: text });
  await using kafka = connect(address, security);
  await kafka.admin.createTopics([{ name: orders.name, partitions: 1 }]);
  await using producer = kafka.producer();
  const { offset } = await producer.send(orders, { value });
  const values: unknown[] = [];
  for await (const batch of kafka.read(orders, { partition: 0, from: 0 })) {
    for (const record of batch) values.push(record.value);
    if (values.length > offset) break;
  }
  return values;
}
