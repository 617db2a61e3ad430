// Clients that are stuck or rejected, and users who may not read everything.

import { singleRecords } from "@odradek/client/testing/single_records";
import { once } from "node:events";
import { createConnection } from "node:net";
import { connect, GroupConsumer } from "@odradek/client";
import * as assert from "uvu/assert";
import { LOOPBACK } from "../harness/ports.ts";
import { USERS } from "../harness/security.ts";
import { TokenIssuer } from "../harness/oauth/issuer.ts";
import { hangTransaction } from "../report/faults.ts";
import type { HealthScenario } from "./scenario.ts";
import { SERVING, type Site } from "./site.ts";
import { TOOLS } from "./tools.ts";

async function stallGroup(site: Site): Promise<void> {
  const cluster = site.connect();
  for (const value of ["a", "b"]) await cluster.producer().send({ topic: "jobs", value });
  const consumer = new GroupConsumer(cluster, { groupId: "readers", autoCommitMs: false });
  site.defer(() => consumer.close({ commit: false }));
  await singleRecords(consumer, "jobs").next();
  await consumer.commit([{ topic: "jobs", partition: 0, offset: 1 }]);
}

async function describeAsBob({ servers }: Site, password: string): Promise<void> {
  const sasl = { mechanism: "PLAIN", username: "bob", password } as const;
  await using cluster = connect(servers, { sasl, onWarning: () => undefined });
  await cluster.admin.describeTopics(["jobs"]);
}

/** Announces a request above socket.request.max.bytes. */
async function exceedRequestSize({ nodes }: Site): Promise<void> {
  const socket = createConnection(nodes.portOf(SERVING), LOOPBACK);
  await once(socket.end(Uint8Array.of(0x10, 0, 0, 0, 0, 0, 0, 9)).resume(), "close");
}

export const CLIENT_SCENARIOS: readonly HealthScenario[] = [
  {
    name: "clients in trouble",
    runsInCi: true,
    cluster: { nodes: 1, config: ["transaction.partition.verification.enable=false"] },
    async plant(site) {
      await site.nodes.startAll();
      site.repeat(() => describeAsBob(site, "mistyped"));
      site.repeat(() => describeAsBob(site, USERS.bob));
      site.repeat(() => exceedRequestSize(site));
      for (const topic of ["orders", "jobs", "bulk"]) {
        await site.succeed(`topics --create --topic ${topic}`);
      }
      await site.succeed("topics --create --topic small --config max.message.bytes=100");
      await site.succeed("configs --alter --client etl --add-config producer_byte_rate=1000");
      const [plain, limited] = [site.connect().producer(), site.connect("etl").producer()];
      site.repeat(() => plain.send({ topic: "small", value: new Uint8Array(500) }));
      site.repeat(() => limited.send({ topic: "bulk", value: new Uint8Array(15_000) }));
      await hangTransaction(site.nodes);
      await stallGroup(site);
    },
    expected: {
      "stuck-group": /group readers: it has members but has not committed/,
      "hanging-transaction": /partition orders-0/,
      "failed-authentication": /bob/,
      "denied-client": /User:bob: .*Topic jobs/,
      "rejected-writes": /topic small: .*max\.message\.bytes/,
      "throttled-client": /client etl/,
      "client-limit": /socket\.request\.max\.bytes/,
    },
  },
  {
    name: "a flood of producer ids",
    cluster: { nodes: 1, config: ["odradek.producer.states.max=1"] },
    async plant(site) {
      await site.nodes.startAll();
      await site.succeed("topics --create --topic orders");
      const cluster = site.connect();
      site.repeat(async () => {
        await using producer = cluster.producer();
        await producer.send({ topic: "orders", value: "a" });
      });
    },
    expected: { "rejected-producers": /odradek\.producer\.states\.max: 1 broker \(1\)/ },
  },
  {
    name: "a user who may not describe a topic",
    cluster: { nodes: 1 },
    async plant(site) {
      await site.nodes.startAll();
      await site.succeed("topics --create --topic secret");
      await site
        .connect()
        .admin.alterGroupOffsets("private", [{ topic: "secret", partition: 0, offset: 0 }]);
      await site.succeed("acls --add --allow-principal User:alice --operation All --cluster");
      site.user = "alice";
    },
    expected: { "hidden-topics": /may not describe \d topic/, "unread-groups": /\(private\)/ },
    async verify(site) {
      await site.succeed("health --cluster --allow-unknown");
      for (const command of [
        "health --cluster",
        "health --can-stop 1",
        "doctor",
        "migrate status",
      ]) {
        for (const line of [command, `${command} --json`]) {
          const { output, errors } = await site.command(line);
          assert.match(output + errors, "may not describe", line);
          assert.not.match(output + errors, "secret", line);
        }
      }
    },
  },
  {
    name: "a listener without signing keys",
    cluster: { nodes: 1 },
    async plant(site) {
      const issuer = site.use(await TokenIssuer.start());
      issuer.isDown = true;
      site.nodes.addConfig(SERVING, issuer.config);
      await site.nodes.start(SERVING, issuer.software);
    },
    expected: { authentication: /listener SASL_PLAINTEXT cannot authenticate OAUTHBEARER/ },
  },
  {
    name: "a user without permissions",
    cluster: { nodes: 1 },
    async plant(site) {
      await site.nodes.startAll();
      site.user = "bob";
    },
    expected: { "not-checked": /mirrors: /, "unread-details": /metrics: / },
    tools: ["health", "doctor", "report"],
    async verify(site) {
      for (const name of ["console", "migrate check", "migrate status"] as const) {
        assert.match(
          await TOOLS[name].read(site).then(() => "passed", String),
          /403|authoriz|permission/i,
        );
      }
    },
  },
];
