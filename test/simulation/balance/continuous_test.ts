// Continuous balancing on simulated nodes under load. `metadata_audit.ts` checks every assignment.

import { unwrap } from "@odradek/client";
import { type PartitionImage, topicNamed } from "@odradek/metadata";
import { striped } from "@odradek/metadata/testing/balancing";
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
  readonly settings?: Record<string, unknown>;
}

class BalancedCluster extends LoadedCluster {
  readonly audit: MetadataAudit;
  readonly ids: readonly number[];

  constructor(seed: number, { racks, settings }: Setup) {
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
    const settingsOf = (id: number) => (id === CONTROLLER ? {} : { "broker.rack": racks[id - 1] });
    super(seed, all, { brokers, settingsOf, follower: audit });
    this.audit = audit;
    this.ids = brokers;
  }

  static async start(seed: number, setup: Setup): Promise<BalancedCluster> {
    const nodes = new BalancedCluster(seed, setup);
    for (const id of [CONTROLLER, ...nodes.ids]) await nodes.start(id);
    return nodes;
  }

  get partitions(): readonly PartitionImage[] {
    return topicNamed(this.audit.image, TOPIC)?.partitions ?? [];
  }

  get counts(): number[] {
    const replicas = this.partitions.flatMap((one) => one.replicas);
    return this.ids.map((id) => replicas.filter((one) => one === id).length);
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

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`it converges although brokers and the controller crash, seed ${seed}`, async () => {
    const settings = { [ENABLE]: true, "odradek.balancing.bytes.per.second": 32 * KB };
    const nodes = await BalancedCluster.start(seed, { racks: "abcabc", settings });
    await nodes.fill(numbers(6).map(striped(3, 3)), MB / 2);
    nodes.startLoad(1000);
    const random = nodes.world.chance();
    const isMoving = () => nodes.partitions.some(({ adding }) => adding.length > 0);
    const isDone = () => nodes.counts.every((count) => count === 3);
    for (let fault = 0; fault < 5; fault++) {
      await nodes.until("a move is in flight", () => isMoving() || isDone(), LONG_MS);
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

test.run();
