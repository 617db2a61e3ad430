// What clients are denied is logged in Kafka's words.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Principal, type RequestContext, THIS_BROKER } from "../context.ts";
import { ThreadCounters } from "../counters/thread_counters.ts";
import { accessHooks } from "./access_hooks.ts";

const test = suite("access hooks");

function contextOf(name: string, api = "Fetch"): RequestContext {
  const connection = { principal: { type: "User", name }, clientAddress: "127.0.0.1" };
  return { connection, api } as unknown as RequestContext;
}

function bench() {
  const lines: string[] = [];
  const log = {
    isDebugOn: false,
    write: (level: string, text: string) => void lines.push(`${level} ${text}`),
  };
  const isAllowed = ({ principal }: { principal: { name: string } }) => principal.name === "alice";
  const authorizer = {
    decide: (question: { principal: { name: string } }) => ({ isAllowed: isAllowed(question) }),
    decideForSome: isAllowed,
    ruleText: () => "DefaultDeny",
    revision: () => 1,
  };
  const counters = new ThreadCounters();
  return { counters, hooks: accessHooks(authorizer, { lines: log, counters }), log, lines };
}

const ORDERS = { type: "Topic", name: "orders" } as const;

test("accessHooks log a denial once for each resource of a request", async () => {
  const { hooks, lines, counters } = bench();
  const bob = contextOf("bob");
  for (let i = 0; i < 3; i++) assert.not(hooks.authorize(bob, "Read", ORDERS));
  assert.not(hooks.authorize(bob, "ClusterAction", { type: "Cluster", name: "kafka-cluster" }));
  assert.not(hooks.authorize(contextOf("bo\nb"), "Read", ORDERS));
  assert.ok(hooks.authorize(contextOf("alice"), "Read", ORDERS));
  assert.is(counters.denials, 5);
  await Promise.resolve();
  const rest = "from host = 127.0.0.1 on resource =";
  const why = "based on rule DefaultDeny";
  assert.equal(lines, [
    `info Principal = User:bob is Denied operation = READ ${rest} Topic:LITERAL:orders ` +
      `for request = Fetch with resourceRefCount = 3 ${why}`,
    `info Principal = User:bob is Denied operation = CLUSTER_ACTION ${rest} ` +
      `Cluster:LITERAL:kafka-cluster for request = Fetch with resourceRefCount = 1 ${why}`,
    `info Principal = User:bo\\u000ab is Denied operation = READ ${rest} Topic:LITERAL:orders ` +
      `for request = Fetch with resourceRefCount = 1 ${why}`,
  ]);
});

test("accessHooks allow a broker what it asks of itself, whatever the rules say", async () => {
  const { hooks, lines } = bench();
  const { type, name } = THIS_BROKER;
  const contextAs = (principal: Principal) =>
    ({
      connection: { principal, clientAddress: "local" },
      api: "WriteTxnMarkers",
    }) as RequestContext;
  const cluster = { type: "Cluster", name: "kafka-cluster" } as const;
  assert.ok(hooks.authorize(contextAs(THIS_BROKER), "ClusterAction", cluster));
  assert.not(hooks.authorize(contextAs({ type, name }), "ClusterAction", cluster));
  const id = { type: "TransactionalId", name: "payments" } as const;
  assert.ok(hooks.allows(contextAs(THIS_BROKER), "Describe", id), "listings are not filtered");
  assert.ok(hooks.allowsSome(contextAs(THIS_BROKER), "Write", "Topic"));
  assert.not(hooks.allows(contextAs({ type, name }), "Describe", id));
  await Promise.resolve();
  assert.is(lines.length, 1);
});

test("accessHooks log permissions at level debug, and nothing that was not asked for", async () => {
  const { hooks, log, lines } = bench();
  log.isDebugOn = true;
  assert.ok(hooks.authorize(contextOf("alice", "Produce"), "Write", ORDERS));
  assert.ok(hooks.allows(contextOf("alice"), "Write", ORDERS));
  assert.not(hooks.allows(contextOf("bob"), "Write", ORDERS));
  assert.not(hooks.allowsSome(contextOf("bob"), "Write", "Topic"));
  await Promise.resolve();
  assert.is(lines.length, 1);
  assert.match(lines[0] ?? "", /^debug Principal = User:alice is Allowed .* request = Produce /);
});

test.run();
