// Takes backups, and checks that each point that verifies restores what its cluster had.

import { reason } from "@odradek/base";
import { loadCopyAppends } from "@odradek/broker/features/restore/load";
import { openBackup } from "@odradek/cli/restore/backup_source";
import { unwrap } from "@odradek/client";
import { loadCopyDecisions } from "@odradek/controller/requests/copies";
import { createBackup, describeBackups, verifyBackup } from "@odradek/operations/backup/backups";
import { executeRestore } from "@odradek/operations/restore/execute";
import type { SimulatedBucket } from "@odradek/tiered/testing/simulated_bucket";
import * as assert from "uvu/assert";
import { type Site, WITH_STORE } from "../mirroring/site.ts";
import type { Deployment } from "./deployment.ts";
import { assertRecords, type History, readRecords, type TopicName, TOPICS } from "./history.ts";

// An import during a seed would take real time, in which simulated time passes.
await Promise.all([loadCopyAppends(), loadCopyDecisions()]);

export interface TakenPoint {
  readonly id: number;
  readonly isComplete: boolean;
}

export const PARTITION_TIMEOUT_MS = 10_000;
const BACKUP_MS_MAX = 120_000;
const RESTORED = "restored";

export class Points {
  /** The number of records that were restored and compared. */
  read = 0;
  readonly #bucket: SimulatedBucket;
  readonly #target: Site;
  /** By the time at which a point began, since a cluster and its clone can issue the same id. */
  readonly #histories = new Map<number, History>();

  /** Points are restored into `target`. */
  constructor(bucket: SimulatedBucket, target: Site) {
    this.#bucket = bucket;
    this.#target = target;
  }

  /** Nothing may be written meanwhile. Rejects if no point is finished in time. */
  async take({ site, history }: Deployment, timeoutMs = BACKUP_MS_MAX): Promise<TakenPoint> {
    const stopping = new AbortController();
    let problem: string | null = null;
    const timer = site.world.clock.schedule(timeoutMs, () =>
      stopping.abort(new Error(`No point after ${timeoutMs} ms: ${problem}`)),
    );
    const progress = (status: { problem: string | null }): void => void (problem = status.problem);
    const created = createBackup(site.client, { signal: stopping.signal, progress });
    const { id, startedMs, exceptionCount } = await created.finally(() => timer.cancel());
    site.world.transcript.note("backup", "finished", `point ${id}, ${exceptionCount} exceptions`);
    this.#histories.set(startedMs, history);
    return { id, isComplete: exceptionCount === 0 };
  }

  /** Returns false if the verification finds damage. */
  async check({ site }: Deployment, pointId: number): Promise<boolean> {
    const { problems } = await verifyBackup(site.client, pointId, { isDeep: true });
    if (problems.length > 0) return false;
    const secret = WITH_STORE["odradek.backup.secret"];
    const store = { objects: this.#bucket.connect("restore"), keyPrefix: "" };
    const source = await openBackup(store, { pointId, secret });
    const history = this.#histories.get(source.point.summary.startedMs);
    // Its creator has not waited for it.
    if (history === undefined) return true;
    const { context, client, admin } = this.#target;
    for (const { name: topic, partitions } of source.point.topics) {
      const expected = history[topic as TopicName];
      const mayLack = partitions.some(({ problem }) => problem !== null);
      const topicConfigs = new Map([["remote.storage.enable", "false"]]);
      const request = { source, topic, as: RESTORED, topicConfigs, replicationFactor: 1 };
      const name = `${topic} of point ${pointId}`;
      await executeRestore(context, { ...request, allowIncomplete: mayLack }).catch((error) => {
        throw new Error(`Cannot restore ${name}: ${reason(error)}`);
      });
      const found = await readRecords(client, RESTORED);
      assertRecords(found, expected, { name, mayLack });
      this.read += found.size;
      (await admin.deleteTopics([RESTORED])).forEach(unwrap);
    }
    assert.is(source.point.topics.length, TOPICS.length, `Lost records: ${pointId} lacks a topic`);
    return true;
  }

  /** Returns the number of damaged points. */
  async checkAll(deployment: Deployment): Promise<number> {
    let damaged = 0;
    for (const { id } of (await describeBackups(deployment.site.client))?.points ?? []) {
      if (!(await this.check(deployment, id))) damaged++;
    }
    return damaged;
  }
}
