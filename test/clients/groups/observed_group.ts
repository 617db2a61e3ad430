// A group of real clients that consume a feed, checked against its coordinator's description.

import { isDeepStrictEqual } from "node:util";
import type { TopicPartition } from "@odradek/base";
import { Admin, type Cluster, type DescribedGroup, unwrap } from "@odradek/client";
import { pause } from "../../harness/wait.ts";
import { Feed } from "./feed.ts";
import { GroupHistory } from "./history.ts";
import type { Journal } from "./journal.ts";
import type { Member, MemberOptions, StartMember } from "./members.ts";

export interface GroupContext {
  readonly cluster: Cluster;
  readonly bootstrap: string;
  readonly journal: Journal;
  readonly startMember: StartMember;
  /** Whether the members report which partitions they own. */
  readonly hasCallbacks: boolean;
}

export type Subscription = Omit<MemberOptions, "bootstrap" | "group" | "name">;

/** Shorter than the session timeout of `GROUP_SETTINGS`, so no wait ends because of an expiry. */
const WAIT_MS_MAX = 300_000;
const POLL_MS = 250;
const PROBLEMS_SHOWN = 5;

export class ObservedGroup implements AsyncDisposable {
  readonly id: string;
  readonly feed: Feed;
  readonly history: GroupHistory;
  readonly admin: Admin;
  readonly #context: GroupContext;
  readonly #members = new Map<string, Member>();

  constructor(id: string, context: GroupContext) {
    this.id = id;
    this.#context = context;
    this.feed = new Feed(context.cluster, context.bootstrap);
    this.admin = new Admin(context.cluster);
    this.history = new GroupHistory(context.hasCallbacks);
    context.journal.listen(id, (line) => this.history.add(line));
  }

  start(name: string, subscription: Subscription): void {
    const member = this.#launch(name, subscription);
    this.#members.set(name, member);
    void member.exited.then((failure) => {
      if (this.#members.get(name) !== member) return;
      this.history.add(`${name} failed ${failure ?? "by exiting"}`);
    });
  }

  /** Starts a member that the coordinator must reject, and returns its error output. */
  async startRejected(name: string, subscription: Subscription): Promise<string> {
    const member = this.#launch(name, subscription);
    return (await exitOf(member)) ?? "no error";
  }

  async close(name: string): Promise<void> {
    const failure = await this.#end(name, (member) => member.close());
    if (failure !== undefined) throw new Error(`${name} did not close cleanly: ${failure}`);
  }

  async kill(name: string): Promise<void> {
    await this.#end(name, (member) => member.kill());
  }

  /** Returns a function that lists the partitions revoked since this call. */
  watchRevocations(): () => string[] {
    this.#check();
    const from = this.history.revocations.length;
    return () => {
      this.#check();
      return this.history.revocations.slice(from);
    };
  }

  async describe(): Promise<DescribedGroup> {
    return unwrap((await this.admin.describeGroups([this.id])).get(this.id));
  }

  /** Waits until the running members share all partitions and have committed new records. */
  async stable(): Promise<DescribedGroup> {
    await this.until(async () => this.#instability(await this.describe()));
    await this.progress();
    return await this.describe();
  }

  /** Waits until a record that is written from now on is committed in each of the partitions. */
  async progress(partitions: readonly string[] = [...this.feed.ends.keys()]): Promise<void> {
    const targets = partitions.map((name) => [name, (this.feed.ends.get(name) ?? 0) + 1] as const);
    this.feed.resume();
    await this.until(() => this.#lag(targets));
  }

  /** Pauses the feed, and waits until the coordinator has the end offsets as committed offsets. */
  async drain(partitions: readonly string[] = [...this.feed.ends.keys()]): Promise<void> {
    await this.feed.pause();
    const ends = [...this.feed.ends].filter(([name]) => partitions.includes(name));
    await this.until(() => this.#lag(ends));
    await this.until(async () => {
      const offsets = await this.admin.listGroupOffsets(this.id);
      const stored = new Map(offsets.map((one) => [nameOf(one), one.offset]));
      if (ends.every(([name, end]) => stored.get(name) === end)) return undefined;
      return `the committed offsets are ${[...stored].join(" ")}`;
    });
  }

  /** Drains the group and closes its members. It must become empty unless some are static. */
  async finish(): Promise<void> {
    await this.drain();
    await Promise.all([...this.#members.keys()].map((name) => this.close(name)));
    await this.until(async () => {
      const dynamic = (await this.describe()).members.find(({ instanceId }) => instanceId === null);
      return dynamic === undefined ? undefined : `${dynamic.clientId} has not left`;
    });
  }

  /** Polls until `obstacle` returns undefined. Throws as soon as a guarantee is violated. */
  async until(obstacle: () => string | undefined | Promise<string | undefined>): Promise<void> {
    const deadline = performance.now() + WAIT_MS_MAX;
    for (;;) {
      // Describing fails until the first member has joined.
      const found = await Promise.try(obstacle).catch(String);
      this.#check();
      if (found === undefined) return;
      if (performance.now() > deadline) {
        throw new Error(`Group ${this.id}, after ${WAIT_MS_MAX / 1000} s: ${found}`);
      }
      await pause(POLL_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#members.keys()].map((name) => this.kill(name)));
    await this.feed[Symbol.asyncDispose]();
  }

  #launch(name: string, subscription: Subscription): Member {
    const { bootstrap, journal, startMember } = this.#context;
    journal.append(`${this.id} ${name} changing`);
    return startMember({ bootstrap, group: this.id, name, ...subscription });
  }

  async #end(name: string, end: (member: Member) => void): Promise<string | undefined> {
    const member = this.#members.get(name);
    if (member === undefined) throw new Error(`Member ${name} is not running`);
    this.#members.delete(name);
    this.#context.journal.append(`${this.id} ${name} changing`);
    end(member);
    const failure = await exitOf(member);
    this.#context.journal.append(`${this.id} ${name} exited`);
    return failure;
  }

  #check(): void {
    this.#context.journal.read();
    this.feed.check();
    const problems = this.history.problems.slice(0, PROBLEMS_SHOWN);
    if (problems.length > 0) throw new Error(`Group ${this.id}: ${problems.join("; ")}`);
  }

  #lag(targets: readonly (readonly [string, number])[]): string | undefined {
    const [name, end] = targets.find(([one, offset]) => this.history.committed(one) < offset) ?? [];
    return name && `${name} is committed at ${this.history.committed(name)}, not at ${end}`;
  }

  #instability(group: DescribedGroup): string | undefined {
    const assignments = assignmentsOf(group);
    const isComplete =
      group.state === "Stable" &&
      group.members.length === this.#members.size &&
      [...this.#members.keys()].every((name) => (assignments.get(name)?.length ?? 0) > 0) &&
      isDeepStrictEqual([...assignments.values()].flat().sort(), [...this.feed.ends.keys()].sort());
    if (!isComplete) return `${group.state} with ${JSON.stringify([...assignments])}`;
    if (!this.#context.hasCallbacks) return undefined;
    for (const [name, assigned] of assignments) {
      const owned = this.history.ownedBy(name);
      if (!isDeepStrictEqual(owned, assigned)) return `${name} has ${owned}, not ${assigned}`;
    }
    return undefined;
  }
}

/** The sorted partitions of each member, by client id. */
export function assignmentsOf({ members }: DescribedGroup): Map<string, string[]> {
  return new Map(
    members.map(({ clientId, assignment }) => [clientId, assignment.map(nameOf).sort()]),
  );
}

/** `mixed` is a consumer group with at least one classic member. */
export function protocolOf(group: DescribedGroup): "classic" | "mixed" | "consumer" {
  if (group.groupEpoch === undefined) return "classic";
  return group.members.every(({ isUpgraded }) => isUpgraded) ? "consumer" : "mixed";
}

export function expectEqual(what: string, actual: unknown, expected: unknown): void {
  if (isDeepStrictEqual(actual, expected)) return;
  const show = (value: unknown): string =>
    JSON.stringify(value instanceof Map ? [...value] : value);
  throw new Error(`${what}: ${show(actual)}, expected ${show(expected)}`);
}

function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}:${partition}`;
}

async function exitOf(member: Member): Promise<string | undefined> {
  const timer = setTimeout(() => member.kill(), WAIT_MS_MAX);
  try {
    return await member.exited;
  } finally {
    clearTimeout(timer);
  }
}
