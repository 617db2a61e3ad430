// The coordinator's requests to the brokers for one point. They are retried until they succeed or
// the signal aborts, and they follow leader changes. A partition that stays offline or keeps
// failing is given up, so that it does not block the backup of all others.

import {
  Fault,
  idKeyOf,
  type NodeId,
  randomUuid,
  sleep,
  type Uuid,
  unlessAborted,
} from "@odradek/base";
import { atMost, type Gate } from "@odradek/base/async/at_most";
import type { ClusterImage } from "@odradek/metadata";
import { backupProblemOf } from "@odradek/metadata/backup/brokers";
import { isAnyPaused, PAUSED_TOPICS_KEY } from "@odradek/metadata/guards/paused_topics";
import { errorName } from "@odradek/protocol/errors";
import { BackUpPartitions } from "@odradek/protocol/messages/odradek/backup";
import { Refusal } from "@odradek/protocol/refusal";
import { backoffMs, QUERY_WAIT_MS } from "../tiering/context.ts";
import { type BackupContext, problemOf } from "./context.ts";
import type { PartitionPoll, PollResult } from "./service.ts";
import { hasOtherSecret, settingsProof } from "../../cluster/backup_settings.ts";

export interface LeaderTask extends Omit<PartitionPoll, "leaderEpoch"> {
  readonly topic: string;
  /** Returns whether the task is done. If it throws Refusal, it is retried after a backoff. */
  readonly accept: (result: PollResult) => boolean;
  /** Called instead once the task is given up. */
  readonly giveUp: (problem: string) => void;
}

/** The partitions that one broker works on at a time. */
const WINDOW = 16;
/** The producers of a topic that is being replaced wait for the point. */
const PAUSED_TIMEOUT_MS = 15_000;
const VERSION = 0;
const NO_LEADER = -1;
const OFFLINE =
  "It is offline: start one of its replicas, or elect a leader with odradek leader-election";

export class LeaderPolls {
  /** The brokers whose `odradek.backup.secret` is not the coordinator's. */
  readonly otherSecrets = new Set<NodeId>();
  readonly #context: BackupContext;
  readonly #pointId: number;
  readonly #signal: AbortSignal;
  /** The last failure of each step or task that has made no progress since. */
  readonly #problems = new Map<LeaderTask | (() => unknown), string>();
  /** By `idKeyOf`, since when a partition has been failing for another cause than the store. */
  readonly #failingSinceMs = new Map<string, number>();
  /** A broker gets one pass at a time, so that `WINDOW` holds. */
  readonly #turns = new Map<NodeId, Gate>();

  constructor(context: BackupContext, pointId: number, signal: AbortSignal) {
    this.#context = context;
    this.#pointId = pointId;
    this.#signal = signal;
  }

  get problem(): string | undefined {
    // The task of a deleted topic remains until its leader's pass ends, but delays nothing.
    const [first, ...others] = this.#problems
      .entries()
      .filter(([source]) => typeof source === "function" || this.#imageOf(source) !== undefined)
      .map(([source, message]) =>
        typeof source === "function"
          ? message
          : `Partition ${source.topic}-${source.partition}: ${message}`,
      );
    return others.length > 0 ? `${first} (and ${others.length} more)` : first;
  }

  async retry<Value>(step: () => Promise<Value>): Promise<Value> {
    for (let failures = 0; ; failures++) {
      this.#signal.throwIfAborted();
      try {
        const value = await step();
        this.#problems.delete(step);
        return value;
      } catch (error) {
        this.#problems.set(step, problemOf(error));
      }
      await sleep(this.#context.clock, backoffMs(failures), this.#signal);
    }
  }

  /** An image with every topic and leader that any live broker had applied before the call. */
  syncMetadata(): Promise<ClusterImage> {
    const { metadata, random } = this.#context;
    const synced = new Set<NodeId>();
    const next = () =>
      metadata.newest.brokers.values().find(({ id, isFenced }) => !isFenced && !synced.has(id));
    return this.retry(async () => {
      for (let broker = next(); broker !== undefined; broker = next()) {
        const { metadataOffset } = await this.#send(broker.id, randomUuid(random), []);
        await unlessAborted(Promise.resolve(metadata.until(metadataOffset)), this.#signal);
        synced.add(broker.id);
      }
      return metadata.newest;
    });
  }

  /** Resolves when each task is done or its topic is deleted. No result predates the call. */
  async complete(tasks: readonly LeaderTask[], runId = randomUuid(this.#context.random)) {
    const remaining = new Set(tasks);
    const finish = (task: LeaderTask): void => {
      remaining.delete(task);
      this.#problems.delete(task);
    };
    for (let pass = 0; remaining.size > 0; pass++) {
      if (pass > 0) await sleep(this.#context.clock, backoffMs(pass - 1), this.#signal);
      for (const task of remaining.values().filter((one) => this.#isOverdue(one))) {
        task.giveUp(this.#problems.get(task) ?? OFFLINE);
        finish(task);
      }
      const byLeader = Map.groupBy(remaining, (task) => this.#imageOf(task)?.leader);
      if (byLeader.size > 1) {
        // The retries for one leader do not wait for the uploads of another.
        await Promise.all([...byLeader.values()].map((own) => this.complete(own, runId)));
        return;
      }
      const [leader] = byLeader.keys();
      if (leader === undefined) return remaining.forEach(finish);
      const turn = this.#turns.getOrInsertComputed(leader, () => atMost(1));
      await turn(async () => {
        for await (const task of this.#pollLeader(leader, runId, [...remaining])) finish(task);
      }).catch((error: unknown) => {
        for (const task of remaining) this.#failed(task, error, leader === NO_LEADER);
      });
    }
  }

  /** Yields the tasks that are done. Those that fail are left for the next pass. */
  async *#pollLeader(leader: NodeId, runId: Uuid, tasks: readonly LeaderTask[]) {
    if (leader === NO_LEADER) throw new Refusal("LEADER_NOT_AVAILABLE", OFFLINE);
    const active = new Set<LeaderTask>();
    for (let next = 0; next < tasks.length || active.size > 0;) {
      while (active.size < WINDOW && next < tasks.length) {
        active.add(tasks[next++] as LeaderTask);
      }
      const polled = [...active];
      const { partitions } = await this.#send(leader, runId, polled);
      for (const [i, task] of polled.entries()) {
        const state = this.#deliver(task, partitions[i]);
        if (state !== "running") active.delete(task);
        if (state === "done") yield task;
      }
    }
  }

  #deliver(task: LeaderTask, result: PollResult | undefined): "done" | "running" | "failed" {
    try {
      if (result?.problem !== null) throw new Refusal("UNKNOWN_SERVER_ERROR", result?.problem);
      if (result.delay !== null) this.#problems.set(task, result.delay);
      else if (result.uploadedBytes > 0) this.#problems.delete(task);
      const isDone = task.accept(result);
      if (isDone || result.uploadedBytes > 0) this.#failingSinceMs.delete(idKeyOf(task));
      return isDone ? "done" : "running";
    } catch (error) {
      this.#failed(task, error, result?.isStoreProblem === false);
      return "failed";
    }
  }

  #failed(task: LeaderTask, error: unknown, isOfPartition: boolean): void {
    const key = idKeyOf(task);
    this.#problems.set(task, problemOf(error));
    if (!isOfPartition) this.#failingSinceMs.delete(key);
    else if (!this.#failingSinceMs.has(key)) {
      this.#failingSinceMs.set(key, this.#context.clock.monotonic());
    }
  }

  /** Each task gets one attempt, even if its partition was given up in an earlier step. */
  #isOverdue(task: LeaderTask): boolean {
    const { clock, config } = this.#context;
    const sinceMs = this.#failingSinceMs.get(idKeyOf(task));
    if (sinceMs === undefined || !this.#problems.has(task)) return false;
    const timeoutMs = config().value("odradek.backup.partition.timeout.ms");
    const isUrgent = isAnyPaused(config().value(PAUSED_TOPICS_KEY) ?? [], clock.now());
    const limitMs = isUrgent ? Math.min(timeoutMs, PAUSED_TIMEOUT_MS) : timeoutMs;
    return clock.monotonic() - sinceMs >= limitMs;
  }

  #imageOf({ topicId, partition }: LeaderTask) {
    return this.#context.metadata.newest.topics.get(topicId)?.partitions[partition];
  }

  async #send(brokerId: NodeId, runId: Uuid, tasks: readonly LeaderTask[]) {
    const { metadata, nodeId, links } = this.#context;
    this.#signal.throwIfAborted();
    const problem = backupProblemOf(metadata.newest, brokerId, nodeId);
    if (problem !== undefined) throw new Fault("configuration", problem);
    const partitions = tasks.map((task) => ({
      ...task,
      leaderEpoch: this.#imageOf(task)?.leaderEpoch ?? 0,
    }));
    const body = { pointId: this.#pointId, runId, partitions };
    const request = { version: VERSION, body, timeoutMs: QUERY_WAIT_MS };
    const response = await links.ask(brokerId, BackUpPartitions, request);
    if (response.errorCode !== 0) {
      const error = errorName(response.errorCode);
      throw new Refusal(error, `Broker ${brokerId} has responded with ${error}`);
    }
    const own = settingsProof(this.#context.config(), runId);
    if (hasOtherSecret(own, response)) this.otherSecrets.add(brokerId);
    const isShared = brokerId === nodeId || !own.storeId.startsWith("folder:");
    if (isShared && response.storeId === own.storeId) return response;
    const brokers = `Brokers ${nodeId} and ${brokerId} have different stores for backups`;
    throw new Fault(
      "configuration",
      `${brokers}: set the same S3 bucket in odradek.backup.storage.*`,
    );
  }
}
