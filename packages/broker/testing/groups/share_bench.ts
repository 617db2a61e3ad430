// Drives share groups on the state machine, with share coordinators in memory. Topic `t` has 4
// partitions and `u` has 2.

import { systemClock } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";
import type { GroupEffect } from "../../groups/commands.ts";
import { computeTargets } from "../../groups/group_types.ts";
import type { ShareHeartbeatCommand, ShareReplies } from "../../groups/share/commands.ts";
import { requireShareGroup } from "../../groups/share/describe.ts";
import type { ShareGroup } from "../../groups/share/group.ts";
import { shareGroupSettings } from "../../groups/share/settings.ts";
import { runStateOperation } from "../../groups/share/state/driver.ts";
import type { CallOutcome } from "../../calls/refused.ts";
import type {
  ConditionalChange,
  ConditionalResult,
  InitializeState,
  SharePartitionRef,
  StateSummary,
} from "../../coordinators/share_state.ts";
import { Slices } from "../../calls/slices.ts";
import { GroupBench, TEST_GROUP as groupId } from "../group_bench.ts";
import { imageWith, topicIdOf } from "./consumer_bench.ts";

export type ShareHeartbeatFields = Partial<ShareHeartbeatCommand["request"]>;

export interface ShareHeartbeatOutcome {
  readonly error: ErrorName;
  readonly epoch: number;
  /** Sorted names such as `t0`, joined by commas; null: the response has no assignment. */
  readonly assigned: string | null;
  readonly intervalMs: number;
}

const LETTERS = new Map([..."tuvw"].map((name) => [topicIdOf(name), name]));
const NO_STATE = { stateEpoch: 0, leaderEpoch: 0, startOffset: -1, deliveryCompleteCount: -1 };

/** The state of the test group's partitions, by names such as `t0`. */
export class MemoryShareState {
  readonly stored = new Map<string, StateSummary>();
  /** The partitions whose coordinator is unavailable. */
  readonly unavailable = new Set<string>();
  readonly #versions = new Map<string, number>();

  /** The start offsets, as in `t0@5 t1@-1`. */
  get offsets(): string {
    const all = [...this.stored].map(([name, { startOffset }]) => `${name}@${startOffset}`);
    return all.sort().join(" ");
  }

  async initialize(call: InitializeState): Promise<CallOutcome<ConditionalResult>> {
    const { stateEpoch, startOffset } = call;
    const name = nameOf(call);
    if (this.unavailable.has(name)) return { refused: "COORDINATOR_NOT_AVAILABLE" };
    if (stateEpoch < (this.stored.get(name)?.stateEpoch ?? 0)) {
      return { refused: "FENCED_STATE_EPOCH" };
    }
    const keptVersion = this.#keptVersion(call);
    if (keptVersion >= 0) return { keptVersion };
    const deliveryCompleteCount = startOffset === -1 ? -1 : 0;
    this.stored.set(name, { stateEpoch, leaderEpoch: 0, startOffset, deliveryCompleteCount });
    this.#versions.set(name, (this.#versions.get(name) ?? 1) + 1);
    return { keptVersion };
  }

  async delete(call: ConditionalChange): Promise<CallOutcome<ConditionalResult>> {
    const name = nameOf(call);
    if (this.unavailable.has(name)) return { refused: "COORDINATOR_NOT_AVAILABLE" };
    const keptVersion = this.stored.has(name) ? this.#keptVersion(call) : -1;
    if (keptVersion < 0) this.stored.delete(name);
    return { keptVersion };
  }

  #keptVersion(call: ConditionalChange): number {
    const version = this.stored.has(nameOf(call)) ? (this.#versions.get(nameOf(call)) ?? 1) : 0;
    return call.expectedVersion < 0 || call.expectedVersion === version ? -1 : version;
  }

  async summary(call: SharePartitionRef): Promise<CallOutcome<StateSummary>> {
    if (this.unavailable.has(nameOf(call))) return { refused: "COORDINATOR_NOT_AVAILABLE" };
    return (call.groupId === groupId ? this.stored.get(nameOf(call)) : undefined) ?? NO_STATE;
  }
}

function nameOf({ topicId, partition }: Omit<SharePartitionRef, "groupId">): string {
  return `${LETTERS.get(topicId)}${partition}`;
}

export function shareHeartbeat(
  memberId: string,
  memberEpoch: number,
  fields: ShareHeartbeatFields = {},
): ShareHeartbeatCommand {
  const unchanged = { rackId: null, subscribedTopicNames: null };
  const request = { groupId, memberId, memberEpoch, ...unchanged, ...fields };
  return { type: "shareHeartbeat", request, clientId: "client", clientHost: "/1.2.3.4" };
}

export class ShareGroupBench extends GroupBench {
  readonly shareState = new MemoryShareState();

  /** Without a config that says otherwise, each change is assigned at once. */
  constructor(config: Readonly<Record<string, string>> = {}) {
    const all = { "group.share.assignment.interval.ms": "0", ...config };
    super({ share: shareGroupSettings(configOf(all)) });
    this.image = imageWith({ t: 4, u: 2 });
  }

  get share(): ShareGroup {
    return requireShareGroup(this.state, groupId);
  }

  /** The lists of record 15, as in `initializing | initialized | deleting` with names like `t0`. */
  get listed(): string {
    const { initializing, initialized, deleting } = this.share.statePartitions;
    const lists = [initializing, initialized].map((topics) =>
      [...topics].flatMap(([topicId, { partitions }]) =>
        partitions.map((partition) => nameOf({ topicId, partition })),
      ),
    );
    const all = [...lists, [...deleting].map((topicId) => LETTERS.get(topicId))];
    return all.map((names) => names.sort().join()).join("|");
  }

  setGroupConfig(configs: Readonly<Record<string, string>>): void {
    const key = configKey(CONFIG_RESOURCE.group, groupId);
    const values = new Map(Object.entries(configs));
    this.image = { ...this.image, configs: this.image.configs.with(key, values) };
  }

  /** Without an epoch, the member sends its current one. */
  beat(memberId: string, epoch?: number, fields?: ShareHeartbeatFields): ShareHeartbeatOutcome {
    const sent = epoch ?? this.share.members.get(memberId)?.epoch ?? 1;
    const answer = this.answer(shareHeartbeat(memberId, sent, fields));
    if (answer === undefined) throw new Error("A heartbeat must not wait");
    const reply = answer.body as ShareReplies["shareHeartbeat"] | undefined;
    const assigned = reply?.assignment?.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => nameOf({ topicId, partition })),
    );
    return {
      error: answer.error,
      epoch: reply?.memberEpoch ?? 0,
      assigned: assigned?.sort().join() ?? null,
      intervalMs: reply?.heartbeatIntervalMs ?? 0,
    };
  }

  /** `topics` has one letter per topic. */
  joinAs(memberId: string, topics = "t"): ShareHeartbeatOutcome {
    return this.beat(memberId, 0, { subscribedTopicNames: [...topics] });
  }

  /** Sets start offsets by names such as `t0`. Returns the number of the call. */
  alter(offsets: Readonly<Record<string, number>>): number {
    const byTopic = Map.groupBy(Object.entries(offsets), ([name]) => name.slice(0, 1));
    const topics = [...byTopic].map(([topicName, some]) => ({
      topicName,
      partitions: some.map(([name, offset]) => ({
        partitionIndex: Number(name.slice(1)),
        startOffset: BigInt(offset),
      })),
    }));
    return this.ask({ type: "alterShareOffsets", groupId, topics });
  }

  /** Carries out effects until there are none. */
  async settle(): Promise<void> {
    while (this.effects.length > 0) await this.runEffect();
  }

  /** Carries out the oldest effect. */
  async runEffect(): Promise<void> {
    const effect: GroupEffect | undefined = this.effects.shift();
    if (effect?.type === "decideLater") this.ask(effect.command);
    if (effect?.type === "computeTargets") this.ask(runSteps(computeTargets(effect.job)));
    if (effect?.type !== "changeShareState") return;
    const { operation } = effect;
    const { signal } = new AbortController();
    const slices = new Slices(systemClock, signal);
    const { shareState } = this;
    const result = await runStateOperation(operation, { shareState, slices, signal });
    this.ask({ type: "shareStateChanged", groupId, operation, result });
  }
}
