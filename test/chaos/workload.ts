// What clients do meanwhile: idempotent producers at a steady rate with acks=all, and a group that
// reads what they write and commits. All that they are told goes into a history.

import type { NumberedLoad } from "../harness/load.ts";
import type { HistoryRecorder } from "../history/recorder.ts";
import { startKeyedLoad } from "./connection.ts";
import { GroupMember } from "./group_member.ts";
import type { Timeline } from "./timeline.ts";

export interface Target {
  readonly topic: string;
  readonly partitions: number;
  readonly group: string;
}

export interface WorkloadOptions extends Target {
  readonly addresses: string;
  readonly history: HistoryRecorder;
  readonly timeline: Timeline;
  readonly producers: number;
  readonly members: number;
  /** Of each producer. */
  readonly recordsPerSecond: number;
  /** Begins the names of its clients. Workloads that share a topic need different ones. */
  readonly name?: string;
  /** As the client's; every in-sync replica's if absent. */
  readonly acks?: 1 | -1;
}

export class Workload {
  readonly #options: WorkloadOptions;
  #producers: readonly NumberedLoad[] = [];
  readonly #members: readonly GroupMember[];

  constructor(options: WorkloadOptions) {
    const { members, name = "" } = options;
    this.#options = options;
    this.#members = Array.from(
      { length: members },
      (_, i) => new GroupMember({ ...options, name: `${name}member-${i + 1}` }),
    );
  }

  start(): void {
    const { producers, name = "" } = this.#options;
    this.#producers = Array.from({ length: producers }, (_, i) =>
      startKeyedLoad({ ...this.#options, name: `${name}producer-${i + 1}` }));
    for (const member of this.#members) member.start();
  }

  /** Resolves when nothing is under way any more. */
  async stopWriting(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.stop()));
  }

  /** Whether the group has read everything below these ends, by partition. */
  hasReadUpTo(ends: readonly number[]): boolean {
    return ends.every((end, partition) =>
      this.#members.some((member) => (member.readUpTo.get(partition) ?? 0) >= end)
    );
  }

  async stopReading(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.stop()));
  }
}
