// Continuous balancing on simulated nodes under load. `metadata_audit.ts` checks every assignment.
// Runs in test:full, for about 40 s.
// Runs nightly.

import { unwrap } from "@odradek/client";
import { CONFIG_RESOURCE, configKey, type PartitionImage, topicNamed } from "@odradek/metadata";
import { striped } from "@odradek/metadata/testing/balancing";
import { uuidOf } from "@odradek/metadata/testing/image_of";
import { dialAny } from "@odradek/network";
import { ControllerRegistration } from "@odradek/protocol/messages/controller_registration";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER } from "../scenarios/scripted_cluster.ts";
import { KB, LoadedCluster, MB, TOPIC } from "./loaded_cluster.ts";
import { MetadataAudit } from "./metadata_audit.ts";

const test = suite("continuous balancing");

const SEEDS = Number(process.env["ODRADEK_BALANCE_SEEDS"] ?? 2);
const [STABLE_MS, DEAD_MS, LONG_MS] = [10_000, 40_000, 600_000];
const ENABLE = "odradek.balancing.enable";

interface Setup {
  /** One letter for each broker. */
  readonly racks: string;
  readonly controllers?: readonly number[];
  readonly settings?: Record<string, unknown>;
}

class BalancedCluster extends LoadedCluster {
  readonly audit: MetadataAudit;
  readonly ids: readonly number[];

  constructor(seed: number, { racks, controllers = [CONTROLLER], settings }: Setup) {
    const audit = new MetadataAudit();
    const brokers = [...racks].map((_, i) => i + 1);
    const all = {
      "odradek.reactors": 1,
      "odradek.fsync": "always",
      "odradek.disk.reserve.bytes": 0,
      "metadata.log.dir": "/meta",
      "replica.fetch.max.bytes": 64 * KB,
      "replica.lag.time.max.ms": 5000,
      "odradek.balancing.stable.ms": STABLE_MS,
      "odradek.balancing.dead.broker.ms": DEAD_MS,
      ...settings,
    };
    const settingsOf = (id: number) =>
      controllers.includes(id) ? {} : { "broker.rack": racks[id - 1] };
    super(seed, all, { brokers, controllers, settingsOf, follower: audit });
    this.audit = audit;
    this.ids = brokers;
  }

  static async start(seed: number, setup: Setup): Promise<BalancedCluster> {
    const nodes = new BalancedCluster(seed, setup);
    const all = [...(setup.controllers ?? [CONTROLLER]), ...nodes.ids];
    for (const id of all) nodes.machine(id).powerOn();
    await nodes.until("all serve", () =>
      all.every((id) => nodes.machine(id).program !== undefined),
    );
    return nodes;
  }

  get partitions(): readonly PartitionImage[] {
    return topicNamed(this.audit.image, TOPIC)?.partitions ?? [];
  }

  get counts(): number[] {
    const replicas = this.partitions.flatMap((one) => one.replicas);
    return this.ids.map((id) => replicas.filter((one) => one === id).length);
  }

  get isMoving(): boolean {
    return this.partitions.some(({ adding }) => adding.length > 0);
  }

  async configure(set: Record<string, string>): Promise<void> {
    const changes = [{ type: "broker", name: "", set } as const];
    (await this.run(this.cluster.admin.alterConfigs(changes))).forEach(unwrap);
  }

  /** Waits for these replica counts. Nothing may move afterwards, and no config may be left. */
  async converges(counts: readonly number[]): Promise<void> {
    const isThere = (): boolean =>
      this.counts.join() === counts.join() && this.partitions.every((one) => !one.adding.length);
    await this.until("it converges", isThere, LONG_MS).catch((error: Error) =>
      assert.unreachable(`${this.counts}: ${error.message}`),
    );
    await this.standsStill(4 * STABLE_MS);
    const keys = [...this.audit.image.configs].flatMap(([, configs]) => [...configs.keys()]);
    assert.equal(
      keys.filter((key) => /throttled|balancing\.state/.test(key)),
      [],
    );
    assert.equal(this.audit.violations, []);
  }

  async standsStill(ms: number): Promise<void> {
    const { started } = this.audit;
    await this.pass(ms);
    assert.is(this.audit.started, started, "a move has started");
  }
}

const numbers = (count: number) => Array.from({ length: count }, (_, i) => i);

test("it is off by default, pauses for maintenance, and then fills a new broker", async () => {
  const nodes = await BalancedCluster.start(1, { racks: "aaaa" });
  await nodes.fill(numbers(8).map(striped(3, 2)), 64 * KB);
  await nodes.standsStill(3 * STABLE_MS);
  await nodes.configure({ "odradek.guards.exempt": "odradek.maintenance.brokers" });
  await nodes.configure({ [ENABLE]: "true", "odradek.maintenance.brokers": "2" });
  await nodes.standsStill(3 * STABLE_MS);
  await nodes.configure({ "odradek.maintenance.brokers": "" });
  await nodes.standsStill(STABLE_MS);
  await nodes.converges([4, 4, 4, 4]);
  assert.is(nodes.audit.started, 4);
  const leaders = nodes.partitions.map(({ replicas }) => replicas[0]);
  assert.equal(leaders.sort(), [1, 1, 2, 2, 3, 3, 4, 4]);
  await nodes.verify();
});

test("a dead broker is replaced after the set time, and refilled when it returns", async () => {
  const nodes = await BalancedCluster.start(2, { racks: "abca", settings: { [ENABLE]: true } });
  await nodes.fill(
    numbers(6).map((p) => [p % 2 === 0 ? 1 : 4, 2, 3]),
    64 * KB,
  );
  nodes.startLoad(1000);
  nodes.crash(4, { isLost: true });
  await nodes.standsStill(DEAD_MS);
  await nodes.converges([6, 6, 6, 0]);
  await nodes.start(4);
  await nodes.converges([3, 6, 6, 3]);
  await nodes.verify();
});

test("a dead broker stays if replacing it would cost a rack, or if half are down", async () => {
  const nodes = await BalancedCluster.start(3, { racks: "abca", settings: { [ENABLE]: true } });
  await nodes.fill(
    [
      [1, 2, 3],
      [4, 2, 3],
    ],
    KB,
  );
  nodes.crash(3, { isLost: true });
  await nodes.standsStill(2 * DEAD_MS);
  assert.ok(nodes.lines.some((line) => /cannot reassign 2 partitions to replace/.test(line)));
  nodes.crash(4, { isLost: true });
  await nodes.standsStill(2 * DEAD_MS);
});

test("a nearly full broker and a nearly full log directory are relieved", async () => {
  const settings = { "log.dirs": "/a,/b", "log.segment.delete.delay.ms": 100 };
  const nodes = await BalancedCluster.start(4, { racks: "aa", settings });
  await nodes.fill(numbers(16).map(striped(2, 1)), 128 * KB);
  const limit = (id: number, dir: string, usage: number): void => {
    const { faults } = nodes.machine(id).disk;
    faults.limit(dir, Math.round(faults.usedBytes(dir) / usage));
  };
  for (const dir of ["/a", "/b"]) limit(1, dir, 0.88);
  limit(2, "/a", 0.9);
  limit(2, "/b", 0.1);
  await nodes.configure({ [ENABLE]: "true" });
  const usages = () =>
    [1, 2].flatMap((id) =>
      ["/a", "/b"].map((dir) => {
        const { totalBytes, usableBytes } = nodes.machine(id).disk.space(dir);
        return 1 - usableBytes / totalBytes;
      }),
    );
  const isRelieved = () => (usages()[2] ?? 1) <= 0.85 && nodes.counts[0] === 7;
  await nodes.until("both are relieved", isRelieved, LONG_MS);
  await nodes.converges([7, 9]);
  await nodes.verify();
});

test("moves whose source has died do not delay the repair of other partitions", async () => {
  const settings = { "odradek.balancing.bytes.per.second": 8 * KB };
  const nodes = await BalancedCluster.start(5, { racks: "aaaa", settings });
  await nodes.fill(Array(6).fill([3]), MB / 2);
  const safe = {
    name: "safe",
    replicas: [
      [3, 1],
      [3, 2],
    ],
  };
  unwrap((await nodes.run(nodes.cluster.admin.createTopics([safe]))).get(safe));
  await nodes.configure({ [ENABLE]: "true" });
  await nodes.until("a move is in flight", () => nodes.isMoving, LONG_MS);
  nodes.crash(3, { isLost: true });
  const isRepaired = ({ replicas, isr }: PartitionImage): boolean =>
    replicas.every((id) => id !== 3) && isr.length === 2;
  const partitions = () => topicNamed(nodes.audit.image, "safe")?.partitions ?? [];
  await nodes.until("safe is repaired", () => partitions().every(isRepaired), 3 * DEAD_MS);
});

test("a move that cannot catch up is cancelled, and an operator's throttle stays", async () => {
  const settings = { "odradek.balancing.bytes.per.second": 8 * KB };
  const nodes = await BalancedCluster.start(6, { racks: "aaa", settings });
  await nodes.fill([[1], [1], [2]], 2 * MB);
  await nodes.configure({ [ENABLE]: "true" });
  await nodes.until("a move is in flight", () => nodes.isMoving, LONG_MS);
  const rate = "follower.replication.throttled.rate";
  await nodes.configure({ [rate]: "4096" });
  nodes.machine(3).endangerData();
  nodes.machine(3).disk.faults.fill("/data");
  nodes.startLoad(1000);
  await nodes.until("it is cancelled", () => nodes.audit.cancelled > 0, LONG_MS);
  assert.match(nodes.lines.join("\n"), /cancels the move of orders-\d to broker 3/);
  await nodes.configure({ [ENABLE]: "false" });
  await nodes.pass(1000);
  const defaults = nodes.audit.image.configs.get(configKey(CONFIG_RESOURCE.broker, ""));
  assert.equal([defaults?.get(rate), nodes.audit.violations], ["4096", []]);
  await nodes.verify();
});

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`it converges although the active controller keeps changing, seed ${seed}`, async () => {
    const controllers = [7, 8, 9];
    const settings = { [ENABLE]: true, "odradek.balancing.bytes.per.second": 32 * KB };
    const nodes = await BalancedCluster.start(seed, { racks: "abcabc", controllers, settings });
    await nodes.fill(numbers(12).map(striped(3, 3)), MB / 2);
    nodes.startLoad(1000);
    const random = nodes.world.chance();
    const { network } = nodes.world;
    const active = () => controllers.find((id) => nodes.machine(id).program?.controller.isActive);
    const failOver = async (): Promise<void> => {
      await nodes.until("a controller is active", () => active() !== undefined);
      const victim = active() as number;
      const machine = nodes.machine(victim);
      machine.unsupervise();
      const how = random.below(3);
      if (how === 0) nodes.crash(victim);
      else if (how === 1) machine.stop();
      else network.sever((...ends) => ends.some((end) => end.startsWith(`${machine.name}.`)));
      const hasSuccessor = () =>
        controllers.some((id) => id !== victim && nodes.machine(id).program?.controller.isActive);
      await nodes.until("another controller is active", hasSuccessor);
      await nodes.pass(1000 + random.below(8000));
      network.sever(() => false);
      if (!machine.hasProcess) await nodes.start(victim);
      await nodes.pass(3000);
    };
    const [even, repaired] = [Array(6).fill(6), [12, 6, 6, 0, 6, 6]];
    for (const counts of [even, repaired]) {
      if (counts === repaired) nodes.crash(4, { isLost: true });
      await nodes.until("a move is in flight", () => nodes.isMoving, LONG_MS);
      for (let fault = 0; fault < 3; fault++) {
        await nodes.pass(random.below(3000));
        await failOver();
        const isDone = () => nodes.counts.join() === counts.join();
        await nodes.until("it continues", () => nodes.isMoving || isDone(), LONG_MS);
      }
      await nodes.converges(counts);
    }
    await nodes.verify();
  });

  test(`it converges although brokers and the controller crash, seed ${seed}`, async () => {
    const settings = { [ENABLE]: true, "odradek.balancing.bytes.per.second": 32 * KB };
    const nodes = await BalancedCluster.start(seed, { racks: "abcabc", settings });
    await nodes.fill(numbers(6).map(striped(3, 3)), MB / 2);
    nodes.startLoad(1000);
    const random = nodes.world.chance();
    const isDone = () => nodes.counts.every((count) => count === 3);
    for (let fault = 0; fault < 5; fault++) {
      await nodes.until("a move is in flight", () => nodes.isMoving || isDone(), LONG_MS);
      const adding = nodes.partitions.flatMap((one) => one.adding)[0] ?? 1;
      const victim = [adding, CONTROLLER, 1 + random.below(6)][fault % 3] as number;
      await nodes.pass(random.below(3000));
      if (victim === CONTROLLER || random.below(2) === 0) nodes.crash(victim);
      else nodes.machine(victim).pause();
      await nodes.pass(9000 + random.below(5000));
      nodes.machine(victim).goOn();
    }
    await nodes.converges([3, 3, 3, 3, 3, 3]);
    assert.ok(nodes.audit.started >= 9, `${nodes.audit.started} moves`);
    await nodes.verify();
  });
}

test("the registration of a removed Kafka controller does not stop it", async () => {
  const nodes = await BalancedCluster.start(3, { racks: "aaaa" });
  const { world } = nodes;
  const transport = world.network.transport("client");
  const options = { transport, clock: world.clock, random: world.chance(), clientId: "client" };
  const { peer } = await nodes.run(dialAny({ host: `node-${CONTROLLER}`, port: 9092 }, options));
  const identity = { controllerId: 8, incarnationId: uuidOf(8), zkMigrationReady: false };
  const request = { version: 0, body: { ...identity, listeners: [], features: [] } };
  const response = await nodes.run(peer.ask(ControllerRegistration, request, { timeoutMs: 5000 }));
  assert.is(response.errorCode, 0);
  await nodes.fill(numbers(4).map(striped(2, 1)), 64 * KB);
  await nodes.configure({ [ENABLE]: "true" });
  await nodes.converges([1, 1, 1, 1]);
});

test.run();
