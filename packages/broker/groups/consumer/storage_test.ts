// Random histories of a consumer group: partitions never have two owners, the group converges, and
// its log gives the same state after any compaction.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import {
  ConsumerGroupBench,
  imageWith,
  JOIN,
  owning,
} from "../../testing/groups/consumer_bench.ts";
import { compacted, kafkaReplayProblem, loadedFrom } from "../../testing/groups/kafka_replay.ts";
import { emptyClassicGroup } from "../classic/group.ts";
import { groupRecord } from "../classic/records.ts";
import { type GroupsState, groupOf } from "../state.ts";
import { stateOf } from "./group.ts";

const test = suite("consumer group storage");

/** A client as the Java one behaves: after an error or a lost response, it sends all fields. */
class Client {
  readonly #bench: ConsumerGroupBench;
  readonly #instanceId: string | null;
  #incarnation = 0;
  #epoch = 0;
  #isInSync = false;
  #assigned: string[] = [];
  readonly #name: string;
  topics = ["t"];
  owned: string[] = [];

  constructor(bench: ConsumerGroupBench, index: number) {
    this.#bench = bench;
    this.#name = `m${index}`;
    this.#instanceId = index % 2 === 0 ? this.#name : null;
  }

  get id(): string {
    return `${this.#name}-${this.#incarnation}`;
  }

  beat({ isLost = false } = {}): void {
    const full = this.#isInSync ? {} : { ...JOIN, subscribedTopicNames: this.topics };
    const fields = { ...full, ...owning(this.owned), instanceId: this.#instanceId };
    const { error, epoch, assigned } = this.#bench.beat(this.id, this.#epoch, fields);
    this.#isInSync = error === "NONE" && !isLost;
    if (isLost) return;
    this.#epoch = epoch;
    this.#assigned = error === "NONE" ? (assigned ?? this.#assigned) : [];
    this.owned = error === "NONE" ? [...new Set([...this.owned, ...this.#assigned])] : [];
  }

  revoke(): void {
    this.owned = this.#assigned;
  }

  subscribe(topics: string[]): void {
    this.topics = topics;
    this.#isInSync = false;
  }

  restart({ isClean }: { readonly isClean: boolean }): void {
    const instanceId = this.#instanceId;
    if (isClean) this.#bench.beat(this.id, instanceId === null ? -1 : -2, { instanceId });
    this.#incarnation++;
    this.#epoch = 0;
    this.#isInSync = false;
    this.#assigned = this.owned = [];
  }
}

const ACTIONS: readonly ((client: Client, bench: ConsumerGroupBench, choice: number) => void)[] = [
  ...Array.from({ length: 5 }, () => (client: Client) => client.beat()),
  (client) => client.beat({ isLost: true }),
  (client) => client.revoke(),
  (client) => client.revoke(),
  (client, _, choice) => client.subscribe([["t"], ["u"], ["t", "u"], []][choice % 4] ?? []),
  (client, _, choice) => client.restart({ isClean: choice > 1 }),
  (_, bench, choice) => bench.pass(choice * 700),
  (_, bench) => bench.restart(),
  (_, bench, choice) => {
    const count = [...bench.image.topics.values()].find(({ name }) => name === "t")?.partitions;
    bench.image = imageWith({ t: (count?.length ?? 0) + (choice % 2), u: 2 });
  },
];

const STEP = fc.tuple(fc.nat(ACTIONS.length - 1), fc.nat(3), fc.nat(7));
const HISTORY = fc.array(STEP, { minLength: 40, maxLength: 120 });

function assertSingleOwners(bench: ConsumerGroupBench, clients: readonly Client[]): void {
  const members = groupOf(bench.state, "consumer", groupId)?.members;
  const owned = clients.filter(({ id }) => members?.has(id)).flatMap((client) => client.owned);
  assert.is(new Set(owned).size, owned.length, `Two members own one of ${owned}`);
}

function play(history: readonly (readonly [number, number, number])[]) {
  const bench = new ConsumerGroupBench({ "group.consumer.assignment.interval.ms": "1000" });
  const clients = [0, 1, 2, 3].map((index) => new Client(bench, index));
  for (const [action, index, choice] of history) {
    ACTIONS[action]?.(clients[index] as Client, bench, choice);
    assertSingleOwners(bench, clients);
  }
  return { bench, clients };
}

/** The group without its in-memory fields, in a form that does not depend on insertion order. */
function stored(state: GroupsState): unknown {
  const group = groupOf(state, "consumer", groupId);
  const { checkedTopics: _, ...fields } = group ?? { checkedTopics: undefined };
  const text = JSON.stringify(fields, (_key, value: unknown) => {
    if (typeof value === "bigint") return `${value}`;
    const isCollection = value instanceof Object && Symbol.iterator in value;
    if (!isCollection || Array.isArray(value)) return value;
    return [...(value as Iterable<unknown>)].sort();
  });
  return JSON.parse(text);
}

test("no partition has two owners, and every partition gets one", async () => {
  const property = fc.property(HISTORY, (history) => {
    const { bench, clients } = play(history);
    // Long enough for the sessions of crashed members to expire.
    for (let round = 0; round < 30; round++) {
      for (const client of clients) {
        client.revoke();
        client.beat();
        assertSingleOwners(bench, clients);
      }
      bench.pass(2000);
    }
    const subscribed = new Set(clients.flatMap(({ topics }) => topics));
    const wanted = [...bench.image.topics.values()]
      .filter(({ name }) => subscribed.has(name))
      .flatMap(({ name, partitions }) => partitions.map(({ partition }) => name + partition));
    assert.equal(clients.flatMap(({ owned }) => owned).sort(), wanted.sort());
    assert.is(stateOf(bench.consumer), "Stable");
    assert.is(kafkaReplayProblem(bench.log), undefined);
  });
  await fc.assert(property, { numRuns: 40, seed: 848 });
});

test("a compacted log gives the same group despite double owners (KAFKA-19862)", async () => {
  const property = fc.property(HISTORY, fc.nat(100), fc.boolean(), (history, percent, drops) => {
    const { bench } = play(history);
    for (const end of [(bench.log.length * percent) / 100, bench.log.length]) {
      const log = compacted(bench.log, Math.ceil(end), drops);
      assert.equal(stored(loadedFrom(log)), stored(bench.state));
    }
  });
  await fc.assert(property, { numRuns: 40, seed: 19862 });
});

test("the later type wins if compaction removed a tombstone during loading", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a");
  const classic = { ...emptyClassicGroup(groupId, 0), protocolType: "consumer", generation: 7 };
  const state = loadedFrom([groupRecord(classic, 0), ...bench.log]);
  assert.equal([stored(state), state.leftovers.size], [stored(bench.state), 0]);
});

test.run();
