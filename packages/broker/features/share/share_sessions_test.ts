// Share sessions on a node with three reactors.

import type { ConnectionFacts } from "@odradek/network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ShareService } from "./partitions/service.ts";
import { callOn, type ReactorServices, servicesBy } from "../../reactors/link/calls.ts";
import { routedOver } from "../../reactors/link/routed.ts";
import { testUuid } from "../../testing/images.ts";
import { ShareSessions } from "./share_sessions.ts";

const test = suite("sessions/share_sessions");

const MEMBER = { groupId: "workers", memberId: "a" };
const PARTITIONS = [0, 1].map((partition) => ({ topicId: testUuid(1), partition }));

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const connection = (id: number) => ({ id, listener: "PLAINTEXT" }) as ConnectionFacts;
const errorOf = async (action: () => unknown): Promise<unknown> =>
  await Promise.try(action).catch((error: { readonly error: string }) => error.error);

function node(sessionsMax = 10) {
  const left: string[] = [];
  /** Delay the results of calls on other reactors, and of `leave`. */
  const gates = { results: Promise.resolve(), leave: Promise.resolve() };
  const leave: ShareService["leave"] = async (calls, { releasesLocks }) => {
    await gates.leave;
    left.push(`${releasesLocks ? "release" : "forget"} ${calls.map((one) => one.partition)}`);
    return calls.map(() => ({}));
  };
  const servicesOf = (i: number) => ({ shareSessions: reactors[i] }) as unknown as ReactorServices;
  const remote = (i: number): ReactorServices =>
    servicesBy(async (call, args) => {
      const result = structuredClone(await callOn(servicesOf(i), call, structuredClone(args)));
      await gates.results;
      return result;
    });
  const reactors: ShareSessions[] = [0, 1, 2].map((own) => {
    const all = () => {
      const services = [0, 1, 2].map((i) => (i === own ? servicesOf(i) : remote(i)));
      return routedOver(services, { own, ownerOf: () => 0 }).shareSessions;
    };
    const limits = { shares: () => ({ leave }), sessionsMax: () => sessionsMax };
    return new ShareSessions({ reactor: own, all, ...limits });
  });
  const [first, second, third] = reactors as [ShareSessions, ShareSessions, ShareSessions];
  const counts = () => reactors.map((one) => one.totals().shareSessions);
  return { first, second, third, left, gates, counts };
}

test("a session follows its connection between reactors, and ends with it", async () => {
  const { first, second, third, left, counts } = node();
  const facts = connection(1);
  await first.open(MEMBER, PARTITIONS, facts);
  assert.is(facts.reportsEnd, true);
  await first.resume(MEMBER, 1);
  assert.is((await second.resume(MEMBER, 2)).partitions.size, 2);
  assert.equal([counts(), left], [[0, 1, 0], []]);
  third.connectionEnded(facts);
  await turn();
  assert.equal([counts(), left], [[0, 0, 0], ["release 0,1"]]);
});

test("a session whose connection ends while it is in transit is closed on arrival", async () => {
  const { first, second, left, gates, counts } = node();
  await first.open(MEMBER, PARTITIONS, connection(1));
  const gate = Promise.withResolvers<void>();
  const resuming = errorOf(() => second.resume(MEMBER, 1));
  await Promise.resolve();
  gates.results = gate.promise;
  second.connectionEnded(connection(1));
  await turn();
  gate.resolve();
  assert.is(await resuming, "SHARE_SESSION_NOT_FOUND");
  await turn();
  assert.equal([counts(), left], [[0, 0, 0], ["release 0,1"]]);
});

test("a session reopened elsewhere survives the old connection (KAFKA-19950)", async () => {
  const { first, second, left, counts } = node();
  await first.open(MEMBER, PARTITIONS, connection(1));
  await second.open(MEMBER, PARTITIONS.slice(1), connection(2));
  first.connectionEnded(connection(1));
  await turn();
  assert.equal([counts(), left], [[0, 1, 0], ["forget 0"]]);
});

test("a new session opens only after the release of the previous one has arrived", async () => {
  const { first, second, left, gates } = node();
  await first.open(MEMBER, PARTITIONS, connection(1));
  const gate = Promise.withResolvers<void>();
  gates.leave = gate.promise;
  first.connectionEnded(connection(1));
  const opening = second.open(MEMBER, PARTITIONS, connection(2)).then(() => left.push("open"));
  await turn();
  gate.resolve();
  await opening;
  assert.equal(left, ["release 0,1", "open"]);
});

test("the limit counts the sessions of all reactors, and admits a replacement", async () => {
  const { first, second, third, counts } = node(2);
  const open = (reactor: ShareSessions, memberId: string) =>
    reactor.open({ ...MEMBER, memberId }, PARTITIONS, connection(1));
  assert.ok(await open(first, "a"));
  assert.ok(await open(second, "b"));
  assert.is(await open(third, "c"), undefined);
  assert.ok(await open(third, "a"));
  assert.equal(counts(), [0, 1, 1]);
});

test("the epoch wraps to 1", async () => {
  const { first } = node();
  Object.assign((await first.open(MEMBER, [], connection(1))) ?? {}, { epoch: 2 ** 31 - 1 });
  assert.is((await first.resume(MEMBER, 2 ** 31 - 1)).epoch, 1);
});

test.run();
