// Switches by an operator who has exactly the ACLs that docs/recover/failover.md lists.
// Runs in test:full.

import { Cluster, unwrap } from "@odradek/client";
import { failOver } from "@odradek/operations/mirroring/cutover";
import type { OperationContext } from "@odradek/operations/operation";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { AUTHORIZER, type Site, TOPIC } from "../site.ts";
import { beginTransaction, commit, committed, link, SAVE, split } from "./steps.ts";

type Acl = Parameters<Site["admin"]["createAcls"]>[0][number];
type Resource = Omit<Acl, "principal" | "operation" | "permission">;

const test = suite("permissions of a switch");
const scenario = scenariosOf(test);
const ORDERS = { resourceType: "topic", resourceName: TOPIC } as const;
const SECURED = { a: secured("a-1"), b: secured("b-1") };

function secured(host: string) {
  const settings = {
    ...AUTHORIZER,
    listeners: `PLAINTEXT://${host}:9092,CONTROLLER://${host}:9093,SASL://${host}:9094`,
    "listener.security.protocol.map":
      "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_operator="secret";',
  };
  return { settings };
}

async function grant(site: Site, resource: Resource, operations: Acl["operation"][]) {
  const acl = { ...resource, principal: "User:operator", permission: "allow" } as const;
  (await site.admin.createAcls(operations.map((operation) => ({ ...acl, operation })))).forEach(
    unwrap,
  );
}

async function operatorAt(site: Site): Promise<OperationContext> {
  const { world, name } = site;
  await grant(site, { resourceType: "cluster", resourceName: "kafka-cluster" }, [
    "alter",
    "describe-configs",
  ]);
  await grant(site, ORDERS, ["describe", "describe-configs"]);
  const cluster = new Cluster({
    transport: world.network.transport("client"),
    clock: world.clock,
    random: world.chance(),
    bootstrap: [{ host: `${name}-1`, port: 9094 }],
    sasl: { mechanism: "PLAIN", username: "operator", password: "secret" },
    onWarning() {},
  });
  return { ...site.context, cluster };
}

scenario("a planned switch aborts a transaction, and copies offsets", SECURED, async (a, b) => {
  await link(a, b);
  await beginTransaction(a, "x");
  await commit(a, "app", 2);
  await grant(a, { resourceType: "transactional-id", resourceName: "x" }, ["write"]);
  await b.reverse(a, { source: (await operatorAt(a)).cluster }, await operatorAt(b));
  await b.produce("d");
  await assertIdentical(b, a);
  assert.equal([await a.readCommitted(), await committed(b, "app")], ["abcd", 2]);
});

scenario("a failback saves, truncates and resets", SECURED, async (a, b) => {
  await link(a, b);
  await split(b, () => a.produce("xy").then(() => commit(a, "local", 5)));
  await b.produce("d");
  const request = { ...SAVE, source: (await operatorAt(a)).cluster };
  const context = await operatorAt(b);
  await assertFails(b.reverse(a, request, context), /lack the Delete permission/);
  await grant(a, ORDERS, ["read", "delete"]);
  await grant(a, { resourceType: "group", resourceName: "local" }, ["describe"]);
  await grant(b, ORDERS, ["read"]);
  const prefix = {
    ...ORDERS,
    resourceName: `${TOPIC}.diverged-`,
    patternType: "prefixed",
  } as const;
  await grant(b, prefix, ["create", "write", "read"]);
  const [saved] = (await b.reverse(a, request, context)).saved;
  await assertIdentical(b, a);
  assert.equal([await b.readCommitted(saved?.savedTopic), await committed(a, "local")], ["xy", 3]);
});

scenario("a failback checks and creates a topic without Create", SECURED, async (a, b) => {
  const configure = async (set: Record<string, string>): Promise<void> => {
    (await a.admin.alterConfigs([{ type: "broker", name: "", set }])).forEach(unwrap);
  };
  await link(a, b);
  await split(b, async () => (await a.admin.deleteTopics([TOPIC])).forEach(unwrap));
  await configure({ "odradek.topic.policies": "orders:partitions=2.." });
  await grant(a, ORDERS, ["read", "delete"]);
  const request = { source: (await operatorAt(a)).cluster };
  const context = await operatorAt(b);
  await assertFails(b.reverse(a, request, context), /cannot create topic orders.*partition count/);
  await configure({ "odradek.guards.exempt": TOPIC });
  await b.reverse(a, request, context);
  await assertIdentical(b, a);
});

scenario("a failover warns only of the topics that it cannot describe", SECURED, async (a, b) => {
  const warnings: string[] = [];
  await a.createTopic("hidden");
  await link(a, b);
  const report: OperationContext["report"] = (event) => {
    if (event.type === "warning") warnings.push(event.message);
  };
  await failOver({ ...(await operatorAt(b)), report }, { link: a.name });
  assert.is(warnings.length, 1);
  assert.match(warnings.join(), /1 topic \(hidden\) may still fail.*Describe/);
  assert.is(await b.produce("d"), 3);
});

test.run();
