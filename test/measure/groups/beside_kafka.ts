// Measures the consumer protocol on Odradek and on the Kafka in KAFKA_HOME: how long a new group
// takes to become stable, and what the heartbeats of many stable groups cost. Both brokers get the
// heartbeats at the same time, so that a disturbance affects both.

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Admin, connect, unwrap } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { cpuMs } from "../../harness/costs.ts";
import { until } from "../../harness/wait.ts";
import { Collected } from "../bench/results.ts";
import type { Subject } from "../bench/subjects.ts";
import { runComparison } from "./comparison.ts";
import {
  connectMembers,
  openLink,
  type Population,
  populationOf,
} from "../../harness/wire/group_members.ts";

const LARGE = { topic: "large", members: 100, partitions: 1000 };
const SMALL = { topic: "small", members: 5, partitions: 10 };
const HEARTBEAT_MS = 5000;
/** During the warm-up, members heartbeat this many times as often. */
const WARM_UP_SPEED = { small: 2, large: 5 };
const VARIANTS = { "with 500 ms": ["odradek.group.rebalance.heartbeat.interval.ms=500"] };
const DEADLINE_MS = 300_000;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    groups: { type: "string", default: "1000" },
    seconds: { type: "string", default: "20" },
    warmup: { type: "string", default: "150000" },
    reactors: { type: "string", default: "1" },
  },
});
const ROUNDS = Number(values.rounds);
const collected = new Collected();

async function statesOf({ addresses }: Subject, groupIds: string[]): Promise<string[]> {
  const link = await openLink(addresses[0]);
  await link.ask(FindCoordinator, { keyType: 0, coordinatorKeys: groupIds.slice(0, 1) });
  const request = { groupIds, includeAuthorizedOperations: false };
  const { groups } = await link.ask(ConsumerGroupDescribe, request);
  link.close();
  return groups.map(({ errorCode, groupState }) => groupState || errorName(errorCode));
}

async function awaitState(subject: Subject, groupIds: string[], state: string): Promise<void> {
  await until(`the groups of ${subject.name} are ${state}`, async () =>
    (await statesOf(subject, groupIds)).every((one) => one === state),
  );
}

/** Creates the topics, and waits until the coordinators of all offsets partitions have loaded. */
async function prepare(subject: Subject): Promise<void> {
  const [{ host, port }] = subject.addresses;
  const cluster = connect(`${host}:${port}`, { requestTimeoutMs: DEADLINE_MS });
  const topics = [LARGE, SMALL].map(({ topic: name, partitions }) => ({ name, partitions }));
  for (const [, created] of await new Admin(cluster).createTopics(topics)) unwrap(created);
  await cluster.close();
  const unused = Array.from({ length: 1000 }, (_, i) => `unused-${i}`);
  await awaitState(subject, unused, "GROUP_ID_NOT_FOUND");
}

/** The ms from the first join until all members have their share at one epoch. */
async function joinLargeGroup(subject: Subject, speed = 1): Promise<number> {
  const groupId = crypto.randomUUID();
  const members = await connectMembers(subject.addresses[0], Array(LARGE.members).fill(groupId));
  const stable = Promise.withResolvers<number>();
  const changed = (): void => {
    const share = LARGE.partitions / LARGE.members;
    const { epoch } = members[0] ?? {};
    if (!members.every((one) => one.partitionCount === share && one.epoch === epoch)) return;
    stable.resolve(performance.now());
  };
  const population = { ...populationOf(subject.name, LARGE.topic), speed, changed };
  const startMs = performance.now();
  const running = Promise.all(members.map((member) => member.run(population)));
  running.catch(stable.reject);
  const stableMs = await stable.promise;
  const [state] = await statesOf(subject, [groupId]);
  if (state !== "Stable") throw new Error(`${subject.name} describes the group as ${state}`);
  for (const member of members) member.stop();
  await running;
  return stableMs - startMs;
}

/** Warms the brokers up with both workloads, and then measures the heartbeats. */
async function measureHeartbeats(subjects: readonly Subject[]): Promise<void> {
  const groupIds = Array.from({ length: Number(values.groups) }, (_, i) => `group-${i}`);
  const ids = groupIds.flatMap((id) => Array<string>(SMALL.members).fill(id));
  const loads = await Promise.all(
    subjects.map(async (subject) => {
      const population = populationOf(subject.name, SMALL.topic);
      return { subject, population, members: await connectMembers(subject.addresses[0], ids) };
    }),
  );
  const running = loads.flatMap(({ members, population }) =>
    members.map((one) => sleep(Math.random() * HEARTBEAT_MS).then(() => one.run(population))),
  );
  const measure = async (): Promise<void> => {
    await Promise.all(loads.map(warmUp));
    await Promise.all(subjects.map((subject) => awaitState(subject, groupIds, "Stable")));
    await sleep(HEARTBEAT_MS);
    for (let round = 0; round < ROUNDS; round++) {
      await Promise.all(loads.map((load) => countHeartbeats(load, round)));
    }
    for (const { members } of loads) for (const member of members) member.stop();
  };
  await Promise.all([measure(), ...running]);
}

interface Load {
  readonly subject: Subject;
  readonly population: Population;
}

async function warmUp({ subject, population }: Load): Promise<void> {
  console.error(`warming up ${subject.name} with ${values.warmup} heartbeats`);
  population.speed = WARM_UP_SPEED.small;
  // A count and not a time, since the JVM compiles a method after a number of calls.
  while (population.heartbeats < Number(values.warmup)) {
    await joinLargeGroup(subject, WARM_UP_SPEED.large);
  }
  population.speed = 1;
}

async function countHeartbeats({ subject, population }: Load, round: number): Promise<void> {
  const [pid = 0] = subject.pids;
  const before = { cpu: cpuMs(pid), count: population.heartbeats, ms: performance.now() };
  const { retries } = population;
  await sleep(1000 * Number(values.seconds));
  const [cpu, count] = [cpuMs(pid) - before.cpu, population.heartbeats - before.count];
  const ms = performance.now() - before.ms;
  const metrics = {
    "% of a core": (100 * cpu) / ms,
    "CPU µs/heartbeat": (1000 * cpu) / count,
    "heartbeats/s": (1000 * count) / ms,
    retries: population.retries - retries,
  };
  collected.add(`${values.groups} groups of 5`, { subject: subject.name, round }, metrics);
}

async function measureJoins(subjects: readonly Subject[]): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
      const metrics = { "ms until stable": await joinLargeGroup(subject) };
      collected.add("100 members join", { subject: subject.name, round }, metrics);
    }
  }
}

await runComparison({
  rounds: ROUNDS,
  reactors: Number(values.reactors),
  variants: VARIANTS,
  collected,
  async measure(subjects) {
    for (const subject of subjects) await prepare(subject);
    await measureHeartbeats(subjects.filter(({ name }) => !(name in VARIANTS)));
    await measureJoins(subjects);
  },
});
