// Adds backups to a simulated cluster with a store. One operator takes and deletes points. Another
// restores single topics into that cluster, and once everything into a new one.

import type { Random } from "@odradek/base";
import { loadBackup } from "@odradek/broker/features/backup/load";
import { loadCopyAppends } from "@odradek/broker/features/restore/load";
import { openBackup } from "@odradek/cli/restore/backup_source";
import type { Cluster } from "@odradek/client";
import { loadCopyDecisions } from "@odradek/controller/requests/copies";
import { createBackup, deleteBackup, describeBackups } from "@odradek/operations/backup/backups";
import type { RestoreSource } from "@odradek/operations/restore/source";
import { placeName } from "@odradek/operations/texts";
import { intercepted } from "@odradek/tiered/objects/intercepted";
import { BackupPoints } from "../../checkers/storage/backup_points.ts";
import { findDifference, type RestoredLog } from "../../checkers/storage/restored_logs.ts";
import type { Properties } from "../../node/properties.ts";
import { between, oneOf } from "../../workload/chances.ts";
import { watchedClient } from "../../world/clients.ts";
import { OUTPUTS } from "../clients/workers.ts";
import { clusterOf, GROUP, type Placed, rest } from "../surroundings.ts";
import { create, deleteTopic, succeeds, type TieringContext } from "../tiering/context.ts";
import { ERASED_TOPIC, ErasedKeys } from "./erased_keys.ts";
import { readLog, restore, resultOf, startNewCluster } from "./restores.ts";
import { findPartialTransfer, TRANSFERS_TOPIC, transfer } from "./transfers.ts";

// An import during a seed would take real time, in which simulated time passes.
await Promise.all([loadBackup(), loadCopyAppends(), loadCopyDecisions()]);

const SECRET = "the backup secret of the simulation";
/** A transaction commits to it just before each backup. */
const LEDGER = "ledger";
const FINISH_MS_MAX = 300_000;

export class Backups {
  readonly properties: Properties;
  readonly #context: TieringContext;
  readonly #random: Random;
  readonly #cluster: Cluster;
  readonly #erased: ErasedKeys;
  readonly #points: BackupPoints;
  readonly #restored: RestoredLog[] = [];
  #operators: Promise<unknown> | undefined;
  #newestId = 0;
  /** The point that is being restored, which is not deleted. */
  #pinnedId = 0;

  constructor(context: TieringContext) {
    const { world, store } = context;
    const random = world.chance();
    this.#context = context;
    this.#random = random;
    this.#cluster = clusterOf(world, "backup");
    this.#erased = new ErasedKeys(context);
    this.#points = new BackupPoints(world, store.bucket.objects);
    this.properties = {
      "odradek.backup.enable": true,
      "odradek.backup.secret": SECRET,
      "odradek.backup.interval.ms": oneOf(random, [0, 0, 40_000]),
      "odradek.backup.retention.ms": -1,
      "odradek.backup.max.bytes.per.second": oneOf(random, [5000, 1_000_000]),
      "log.cleaner.backoff.ms": between(random, 500, 2000),
    };
  }

  /** Resolves when the clients stop. A backup or restore in progress continues until `finish`. */
  async run(): Promise<void> {
    const operators = [this.#backUpAtIntervals(), this.#restoreAtIntervals()];
    this.#operators = Promise.all(operators.map((one) => watchedClient(this.#context.world, one)));
    await Promise.all([this.#erased.run(), transfer(this.#context)]);
  }

  async finish(): Promise<void> {
    const { world, coverage } = this.#context;
    const deadline = world.clock.schedule(FINISH_MS_MAX, () =>
      world.fail("liveness", `Backups and restores did not finish within ${FINISH_MS_MAX} ms`),
    );
    await this.#operators;
    await this.#backUp();
    const source = await this.#open();
    if (coverage.of("clusters restored") === 0) await this.#restoreCluster(source);
    await this.#restoreTopic(source, ERASED_TOPIC);
    await this.#compare();
    await this.#points.checkObjects();
    deadline.cancel();
  }

  /** These topics keep all their records, so the original can be read at the end. */
  get #keptTopics(): string[] {
    return [...this.#context.topics.map(({ name }) => name), OUTPUTS, LEDGER];
  }

  async #backUpAtIntervals(): Promise<void> {
    await create(this.#context, LEDGER, {});
    while (await rest(this.#context, between(this.#random, 1000, 15_000))) {
      await this.#backUp();
      this.#context.coverage.count("backups under faults");
      await succeeds(this.#context, this.#deleteOldPoints());
    }
  }

  async #backUp(): Promise<void> {
    const [context, cluster] = [this.#context, this.#cluster];
    const { world, witness, topics } = context;
    const commits = await resultOf(context, () => cluster.admin.listGroupOffsets(GROUP));
    const ends = [await resultOf(context, () => this.#commit())];
    for (const { name: topic, partitions } of [...topics, { name: ERASED_TOPIC, partitions: 1 }]) {
      for (let partition = 0; partition < partitions; partition++) {
        ends.push({ topic, partition, offset: witness.committedEnd(topic, partition) });
      }
    }
    const isFull = this.#random.below(8) === 0;
    const take = () => resultOf(context, () => createBackup(cluster, { isFull }));
    let { id, exceptionCount } = await take();
    // Downloads that are corrupted several times in a row count as damage, which the point names.
    while (exceptionCount > 0) ({ id, exceptionCount } = await take());
    world.transcript.note("backup", "complete", `point ${id}`);
    await this.#points.checkContents(id, { ends, groupId: GROUP, commits });
    await this.#points.checkObjects();
    this.#newestId = id;
  }

  /** Returns the offset after the marker, which brokers write after they have responded. */
  async #commit(): Promise<Placed> {
    const options = { transactionalId: LEDGER, deliveryTimeoutMs: 20_000 };
    await using producer = this.#cluster.producer(options);
    const sent = await producer.transaction(({ send }) => send({ topic: LEDGER, value: "entry" }));
    return { topic: LEDGER, partition: 0, offset: sent.offset + 2 };
  }

  async #deleteOldPoints(): Promise<void> {
    for (const { id } of (await describeBackups(this.#cluster))?.points ?? []) {
      if (id >= this.#newestId || id === this.#pinnedId || this.#random.below(3) === 0) continue;
      await deleteBackup(this.#cluster, id);
      this.#context.coverage.count("backups deleted");
    }
  }

  async #restoreAtIntervals(): Promise<void> {
    const { coverage } = this.#context;
    while (await rest(this.#context, between(this.#random, 5000, 20_000))) {
      if (this.#newestId === 0) continue;
      const source = await this.#open();
      const topic = oneOf(this.#random, [...this.#keptTopics, ERASED_TOPIC]);
      if (source.point.topics.some(({ name }) => name === TRANSFERS_TOPIC)) {
        await this.#restoreTopic(source, TRANSFERS_TOPIC);
      }
      if (coverage.of("clusters restored") === 0 && this.#random.below(3) === 0) {
        await this.#restoreCluster(source);
      } else if (source.point.topics.some(({ name }) => name === topic)) {
        await this.#restoreTopic(source, topic);
      }
    }
  }

  #open(): Promise<RestoreSource> {
    const { world, store } = this.#context;
    const objects = intercepted(store.bucket.connect("restore"), (kind, send) => {
      if (kind === "put" || kind === "delete")
        world.fail("restored_logs", `A restore sent a ${kind}`);
      return send();
    });
    this.#pinnedId = this.#newestId;
    const chunkBytes = oneOf(this.#random, [500, 4000]);
    const choice = { pointId: this.#pinnedId, secret: SECRET, chunkBytes };
    return resultOf(this.#context, () => openBackup({ objects, keyPrefix: "" }, choice));
  }

  async #restoreTopic(source: RestoreSource, topic: string): Promise<void> {
    const context = this.#context;
    const as = `restored-${context.coverage.of("topics restored")}`;
    context.world.transcript.note("restore", "begins", `${topic} of ${this.#pinnedId} as ${as}`);
    this.#keep(await restore(context, this.#cluster, { source, topic, as }));
    await deleteTopic({ ...context, admin: this.#cluster.admin }, as);
    context.coverage.count("topics restored");
  }

  async #restoreCluster(source: RestoreSource): Promise<void> {
    const context = this.#context;
    context.world.transcript.note("restore", "begins", `all of ${this.#pinnedId}`);
    await using target = await startNewCluster(context);
    const topicConfigs = new Map([["remote.storage.enable", "false"]]);
    this.#keep(await restore(context, target.cluster, { source, topicConfigs }));
    const text = (offsets: readonly Placed[] = []): string =>
      `${offsets.map((one) => `${placeName(one)}@${one.offset}`).sort()}`;
    const found = text(await resultOf(context, () => target.cluster.admin.listGroupOffsets(GROUP)));
    const expected = text(source.point.groups.find(({ groupId }) => groupId === GROUP)?.offsets);
    const message = () => `The restored group has offsets ${found} instead of ${expected}`;
    context.world.expect(found === expected, "restored_logs", message);
    context.coverage.count("clusters restored");
  }

  #keep(logs: readonly RestoredLog[]): void {
    this.#restored.push(...logs);
    const partial = findPartialTransfer(logs.filter(({ topic }) => topic === TRANSFERS_TOPIC));
    if (partial !== undefined) this.#context.world.fail("restored_logs", partial);
  }

  async #compare(): Promise<void> {
    const context = this.#context;
    for (const restored of this.#restored) {
      const { topic, partition, cutOffsets = [] } = restored;
      let difference: string | undefined;
      if (topic === ERASED_TOPIC) difference = this.#erased.findDifference(restored);
      else if (this.#keptTopics.includes(topic)) {
        const original = await readLog(context, this.#cluster, { topic, partition });
        difference = findDifference(restored, original);
      }
      if (difference !== undefined) context.world.fail("restored_logs", difference);
      context.coverage.count("transactions cut", cutOffsets.length);
    }
  }
}
