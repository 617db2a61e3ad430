// Three nodes register schemas concurrently while the leader of `_schemas` is killed, repeatedly.
// Runs in test:full.
// Runs nightly.

import { setTimeout } from "node:timers/promises";
import { type Cluster, connect } from "@odradek/client";
import { record } from "@odradek/registry/testing/test_node";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster, type TestCluster } from "../../harness/cluster.ts";
import { freePorts } from "../../harness/ports.ts";
import { until } from "../../harness/wait.ts";
import { RegistryClient } from "./registry_client.ts";

const KILLS = Number(process.env["ODRADEK_REGISTRY_KILLS"] ?? 3);
const WRITERS_PER_NODE = 2;
/** Each running node must complete this many registrations between two faults. */
const PROGRESS = 10;

/** Registers distinct schemas on all running nodes, and checks each id on all of them at once. */
class Writers {
  readonly schemas = new Map<number, string>();
  readonly problems: string[] = [];
  /** The nodes that must respond. */
  readonly running = new Set<number>(NODES);
  readonly #clients: ReadonlyMap<number, RegistryClient>;
  readonly #counts = new Map<number, number>();
  readonly #loops: Promise<void>[];
  #sequence = 0;
  #isStopped = false;

  constructor(clients: ReadonlyMap<number, RegistryClient>) {
    this.#clients = clients;
    this.#loops = NODES.flatMap((node) =>
      Array.from({ length: WRITERS_PER_NODE }, () => this.#loop(node)),
    );
  }

  async progress(): Promise<void> {
    this.#counts.clear();
    const isDone = (node: number): boolean => (this.#counts.get(node) ?? 0) >= PROGRESS;
    await until("registrations", () => this.problems.length > 0 || [...this.running].every(isDone));
    assert.equal(this.problems, []);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  async #loop(node: number): Promise<void> {
    while (!this.#isStopped) {
      if (this.running.has(node)) await this.#register(node);
      else await setTimeout(50);
    }
  }

  async #register(node: number): Promise<void> {
    const name = `R${this.#sequence++}`;
    const schema = record(name);
    const { id } = (await this.#send(node, `POST /subjects/${name}/versions`, { schema })) ?? {};
    if (id === undefined) return;
    if (this.schemas.has(id)) this.problems.push(`id ${id} was given twice`);
    this.schemas.set(id, schema);
    const check = async (other: number): Promise<void> => {
      const found = await this.#send(other, `GET /schemas/ids/${id}`);
      if (found && found.schema !== schema) this.problems.push(`node ${other}: wrong schema ${id}`);
    };
    await Promise.all([...this.running].map(check));
    this.#counts.set(node, (this.#counts.get(node) ?? 0) + 1);
  }

  /** Any failure is a problem, unless the node was killed meanwhile. */
  async #send(node: number, route: string, body?: object) {
    try {
      return await this.#clients.get(node)?.ok(route, body);
    } catch (error) {
      if (this.running.has(node)) this.problems.push(`node ${node}: ${error}`);
      return undefined;
    }
  }
}

async function leaderWithFullIsr(cluster: Cluster): Promise<number> {
  let leader: number | undefined;
  await until("three in-sync replicas", async () => {
    cluster.invalidate();
    const found = await cluster
      .partition({ topic: "_schemas", partition: 0 })
      .catch(() => undefined);
    leader = found?.inSyncReplicas.length === NODES.length ? found.leader : undefined;
    return leader !== undefined;
  });
  return leader as number;
}

/** A leader that was paused and replaced must not report its successor's schemas as missing. */
async function checkDeposedLeader(
  nodes: TestCluster,
  clients: ReadonlyMap<number, RegistryClient>,
  leader: number,
): Promise<void> {
  const [deposed, other] = [leader, (leader % NODES.length) + 1].map((id) => clients.get(id));
  const schema = record("Successor");
  nodes.signal(leader, "SIGSTOP");
  let id: number | undefined;
  await until("a new leader", async () => {
    id = (await other?.send("POST /subjects/successor/versions", { schema }))?.body.id;
    return id !== undefined;
  });
  const lookup = deposed?.ok(`GET /schemas/ids/${id}`);
  nodes.signal(leader, "SIGCONT");
  assert.is((await lookup)?.schema, schema);
}

test("no id is given twice or lost while the leader of _schemas is killed", async () => {
  const first = await freePorts(NODES.length);
  const address = (id: number): string => `127.0.0.1:${first + id - 1}`;
  await using nodes = await startCluster({
    configOf: (id) => [`odradek.schema.registry.listener=${address(id)}`],
  });
  await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
  const clients = new Map(NODES.map((id) => [id, new RegistryClient(`http://${address(id)}`)]));
  await using writers = new Writers(clients);
  for (let kill = 0; kill < KILLS; kill++) {
    const leader = await leaderWithFullIsr(cluster);
    await writers.progress();
    writers.running.delete(leader);
    await nodes.kill(leader);
    await writers.progress();
    await nodes.start(leader);
    writers.running.add(leader);
  }
  await writers.progress();
  await writers[Symbol.asyncDispose]();
  assert.equal(writers.problems, []);

  await checkDeposedLeader(nodes, clients, await leaderWithFullIsr(cluster));
  await nodes.killAll();
  await nodes.startAll();
  for (const client of clients.values()) {
    const all = await client.ok<{ id: number; schema: string }[]>("GET /schemas");
    const stored = new Map(all.map(({ id, schema }) => [id, schema]));
    assert.is(stored.size, all.length);
    for (const [id, schema] of writers.schemas) assert.is(stored.get(id), schema, `id ${id}`);
  }
  console.log(`${writers.schemas.size} ids were returned during ${KILLS} kills`);
});

test.run();
