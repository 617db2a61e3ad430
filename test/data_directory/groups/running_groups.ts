// Groups of each kind, whose members keep running while the broker is replaced.

import { CLASSIC_ASSIGNORS } from "../../clients/groups/java_members.ts";
import {
  assignmentsOf,
  expectEqual,
  type GroupContext,
  ObservedGroup,
  protocolOf,
} from "../../clients/groups/observed_group.ts";
import type { StreamsApplication } from "../../exactly_once/streams_group.ts";

export interface RunningGroup extends AsyncDisposable {
  /** Lets members join and leave, which leaves superseded records and tombstones in the log. */
  rebalance(): Promise<void>;
  /** Has the members process and commit new records, and waits until they are idle. */
  work(): Promise<void>;
  /** Everything that the coordinator reports about the group. */
  describe(): Promise<unknown>;
}

const PARTITIONS = 4;
const LINES = 20;

export function consumerGroups(context: GroupContext): Map<string, RunningGroup> {
  const kinds = { staticWithPattern, upgraded, downgraded };
  return new Map(
    Object.entries(kinds).map(([id, kind]) => [id, kind(new ObservedGroup(id, context))]),
  );
}

/** Static members with a pattern. One is away when the broker changes, and must keep its place. */
function staticWithPattern(group: ObservedGroup): RunningGroup {
  const pattern = "events-[0-9]+";
  let topics = 0;
  let away: readonly string[] = [];
  const present = (): string[] => [...group.feed.ends.keys()].filter((one) => !away.includes(one));
  return {
    ...observed(group),
    async rebalance() {
      if (topics === 0) {
        await group.feed.addTopic(`events-${topics++}`, PARTITIONS);
        group.start("b", { pattern, instance: "b" });
      }
      group.start("a", { pattern, instance: "a" });
      const returned = assignmentsOf(await group.stable()).get("a");
      if (away.length > 0) expectEqual("the partitions of the static member", returned, away);
      await group.feed.addTopic(`events-${topics++}`, 2);
      group.start("c", { pattern });
      await group.stable();
      await group.close("c");
      away = assignmentsOf(await group.stable()).get("a") ?? [];
      await group.close("a");
    },
    async work() {
      await group.progress(present());
      await group.drain(present());
    },
  };
}

/** A consumer group with a classic member. */
function upgraded(group: ObservedGroup): RunningGroup {
  return converting(group, ["classic", "mixed"]);
}

/** A classic group that has been a consumer group. */
function downgraded(group: ObservedGroup): RunningGroup {
  return converting(group, ["mixed", "classic"]);
}

function converting(group: ObservedGroup, steps: readonly ("classic" | "mixed")[]): RunningGroup {
  const topic = group.id;
  let protocol: string | undefined;
  return {
    ...observed(group),
    async rebalance() {
      if (protocol === undefined) {
        await group.feed.addTopic(topic, PARTITIONS);
        group.start("old", { topic, classic: CLASSIC_ASSIGNORS.cooperative });
        protocol = protocolOf(await group.stable());
      }
      for (const step of steps) {
        if (step === "mixed") group.start("new", { topic });
        else if (protocol === "mixed") await group.close("new");
        protocol = protocolOf(await group.stable());
        expectEqual(`the protocol of ${group.id}`, protocol, step);
      }
    },
  };
}

function observed(group: ObservedGroup): Omit<RunningGroup, "rebalance"> {
  return {
    async work() {
      await group.progress();
      await group.drain();
    },
    describe: async () => ({
      ...(await group.describe()),
      revocations: group.history.revocations.length,
    }),
    [Symbol.asyncDispose]: () => group[Symbol.asyncDispose](),
  };
}

/** Two instances with standbys. Each rebalance replaces the older one. */
export function streamsGroup(app: StreamsApplication): RunningGroup {
  let newest = 0;
  return {
    async rebalance() {
      if (newest === 0) app.start(++newest);
      else await app.stop(newest - 1, "SIGTERM");
      app.start(++newest);
      await app.waitForTasks();
    },
    async work() {
      await app.words.writeLines(LINES);
      await app.settle();
      expectEqual("problems of the Streams application", app.problems(), []);
    },
    describe: () => app.describe(),
    [Symbol.asyncDispose]: () => app[Symbol.asyncDispose](),
  };
}
