// How the client logs in: by each mechanism, again before a login ends, and once where that is
// refused.

import { seededRandom } from "@odradek/base";
import {
  saltedPassword,
  type ScramMechanism,
  scramKeys,
} from "@odradek/network/security/sasl/scram";
import { plainExchange } from "@odradek/network/security/sasl/server/plain";
import { ScramExchange } from "@odradek/network/security/sasl/server/scram_exchange";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Admin } from "./admin/admin.ts";
import type { ClusterSettings } from "./cluster/connections.ts";
import { Consumer } from "./consumer/consumer.ts";
import { Producer } from "./producer/producer.ts";
import { BrokerRefused } from "./refused.ts";
import { FakeCluster } from "./testing/fake_cluster.ts";

const test = suite("logins");

const SESSION_MS = 60_000;
const SALTING = { salt: new Uint8Array([1, 2, 3]), iterations: 4096 };

/** Alice has the password "secret" everywhere. */
function nodes(count = 1): FakeCluster {
  const passwords = new Map([["alice", "secret"]]);
  const find = (mechanism: ScramMechanism, name: string) => {
    if (name !== "alice") return undefined;
    const salted = saltedPassword(mechanism, "secret", SALTING);
    return { credential: { ...SALTING, ...scramKeys(mechanism, salted) } };
  };
  const users = { find, inventing: "x" };
  const random = seededRandom(1);
  const scram = (name: ScramMechanism) => {
    const begin = () => new ScramExchange(name, users, random);
    return [name, { begin, sessionMsMax: SESSION_MS }] as const;
  };
  const plain = { begin: () => plainExchange(passwords), sessionMsMax: SESSION_MS };
  const all = [["PLAIN", plain] as const, scram("SCRAM-SHA-256"), scram("SCRAM-SHA-512")];
  const fake = new FakeCluster({ nodes: count, logins: new Map(all) });
  fake.addTopic("t", 1);
  return fake;
}

const ALICE = { username: "alice", password: "secret" };

for (const mechanism of ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
  test(`Cluster logs in by ${mechanism}`, async () => {
    const fake = nodes();
    const cluster = fake.cluster({ sasl: { mechanism, ...ALICE } });
    const topics = await fake.clock.runFor(new Admin(cluster).listTopics());
    assert.equal(
      topics.map(({ name }) => name),
      ["t"],
    );
    cluster.close();
  });

  test(`Cluster names a wrong password for ${mechanism} at once, and tries once`, async () => {
    const fake = nodes(3);
    let logins = 0;
    const password = (): string => `wrong ${++logins}`;
    const cluster = fake.cluster({ sasl: { mechanism, ...ALICE, password } });
    const beganMs = fake.clock.monotonic();
    const asking = new Admin(cluster).listTopics().catch((error: unknown) => error);
    const error = (await fake.clock.runFor(asking)) as BrokerRefused;
    assert.is(error.error, "SASL_AUTHENTICATION_FAILED");
    assert.match(error.message, /^Authentication failed/);
    assert.ok(fake.clock.monotonic() - beganMs < 1000);
    assert.equal([logins, fake.connectionCount], [1, 1]);
    cluster.close();
  });
}

test("Cluster says which mechanisms a broker offers", async () => {
  const fake = nodes();
  const sasl = { mechanism: "OAUTHBEARER", token: "x" } as const;
  const cluster = fake.cluster({ sasl });
  const error = await fake.clock.runFor(cluster.refresh().catch((thrown: unknown) => thrown));
  assert.is((error as BrokerRefused).error, "UNSUPPORTED_SASL_MECHANISM");
  assert.match((error as Error).message, /OAUTHBEARER .*offers PLAIN, SCRAM-SHA-256, SCRAM/);
  cluster.close();
});

test("Cluster stays logged in for longer than a session, while it writes and reads", async () => {
  const fake = nodes(2);
  const { clock } = fake;
  let logins = 0;
  const password = (): string => {
    logins++;
    return "secret";
  };
  const cluster = fake.cluster({ sasl: { mechanism: "SCRAM-SHA-256", ...ALICE, password } });
  const producer = new Producer(cluster);
  const read: string[] = [];
  const reading = (async () => {
    for await (const { value } of new Consumer(cluster).consume({
      topic: "t",
      partition: 0,
      offset: 0,
    })) {
      read.push(new TextDecoder().decode(value ?? undefined));
      if (read.length === 40) break;
    }
  })();
  for (let i = 0; i < 40; i++) {
    await clock.runFor(producer.send({ topic: "t", value: `${i}` }));
    await clock.runUntil(clock.monotonic() + SESSION_MS / 10);
  }
  await clock.runFor(reading);
  assert.equal(
    read,
    Array.from({ length: 40 }, (_, i) => `${i}`),
  );
  // One for each broker, and one for what waits at the partition's leader.
  assert.is(fake.connectionCount, 3);
  assert.ok(logins > 8, `${logins} logins`);
  await clock.runFor(producer.close());
  cluster.close();
});

test("Producer and consumer end with the refusal of a login", async () => {
  const fake = nodes();
  let password = "secret";
  const settings: ClusterSettings = {
    sasl: { mechanism: "PLAIN", username: "alice", password: () => password },
  };
  const cluster = fake.cluster(settings);
  const producer = new Producer(cluster);
  await fake.clock.runFor(producer.send({ topic: "t", value: "a" }));
  password = "changed";
  fake.cut();
  const refused = async (asking: Promise<unknown>): Promise<string> => {
    const error = await fake.clock.runFor(
      asking.then(
        () => "done",
        (thrown: unknown) => thrown,
      ),
    );
    return error instanceof BrokerRefused ? error.error : String(error);
  };
  assert.is(await refused(producer.send({ topic: "t", value: "b" })), "SASL_AUTHENTICATION_FAILED");
  const records = new Consumer(cluster).consume({ topic: "t", partition: 0 });
  assert.is(await refused(records[Symbol.asyncIterator]().next()), "SASL_AUTHENTICATION_FAILED");
  cluster.close();
});

test("Cluster without a login says that the broker may want one", async () => {
  const fake = nodes();
  const cluster = fake.cluster({ callTimeoutMs: 500 });
  const asking = new Admin(cluster).listTopics().catch((error: unknown) => error);
  assert.match(String(await fake.clock.runFor(asking)), /the broker may require SASL$/);
  cluster.close();
});

test("connect refuses credentials that are missing or unknown, and shows none", () => {
  const fake = nodes();
  const why = (sasl: object): string => {
    try {
      fake.cluster({ sasl: sasl as never }).close();
      return "";
    } catch (error) {
      return (error as Error).message;
    }
  };
  assert.match(why({ mechanism: "GSSAPI" }), /Kerberos is not supported$/);
  assert.match(why({ mechanism: "plain", ...ALICE }), /expected one of PLAIN, SCRAM-SHA-256/);
  assert.match(why({ mechanism: "PLAIN", username: "alice" }), /^sasl.password is missing/);
  assert.not.match(
    JSON.stringify(fake.cluster({ sasl: { mechanism: "PLAIN", ...ALICE } })),
    /secret/,
  );
});

const FAILURES: Readonly<Record<string, () => Promise<string>>> = {
  "vault is down": () => Promise.reject(new Error("vault is down")),
  "no result within 30000 ms": () => new Promise(() => undefined),
};

for (const [why, fail] of Object.entries(FAILURES)) {
  test(`a secret's function is retried after: ${why}`, async () => {
    const fake = nodes();
    const { clock } = fake;
    let failures = 1;
    const warnings: string[] = [];
    const password = () => (failures-- > 0 ? fail() : "secret");
    const cluster = fake.cluster({
      sasl: { mechanism: "PLAIN", username: "alice", password },
      onWarning: ({ code, message }) => void warnings.push(`${code} ${message}`),
    });
    const producer = cluster.producer();
    await clock.runFor(producer.send({ topic: "t", value: "first connection" }));
    const records = new Consumer(cluster).consume({ topic: "t", partition: 0, offset: 1 });
    const next = records.next();
    await clock.runUntil(clock.monotonic() + 1000);
    // The consumer's re-authentication fails, and then the producer's.
    failures = 1;
    await clock.runUntil(clock.monotonic() + 2 * SESSION_MS);
    failures = 1;
    await clock.runFor(producer.send({ topic: "t", value: "after" }));
    assert.is((await clock.runFor(next)).value?.offset, 1);
    const expected = `ODRADEK_CREDENTIALS_FAILED Cannot get the SASL password: ${why}.`;
    assert.ok(warnings.includes(`${expected} Still trying.`), warnings.join("\n"));
    cluster.destroy();
  });
}

test("a secret's function that returns no string is a configuration error", async () => {
  const fake = nodes();
  const password = (() => ({ value: "secret" })) as never;
  const cluster = fake.cluster({ sasl: { mechanism: "PLAIN", username: "alice", password } });
  const error = await fake.clock.runFor(
    cluster.refresh().catch((thrown: unknown) => thrown),
    1000,
  );
  assert.match(String(error), /sasl.password returned a value of type object: expected a string$/);
});

test("OAUTHBEARER sends the extensions with the token", async () => {
  const sasl = { mechanism: "OAUTHBEARER", token: () => "t", extensions: { pool: "p" } } as const;
  const exchange = nodes().cluster({ sasl }).route.sasl?.begin({ host: "broker", port: 1 });
  const sent = new TextDecoder().decode(await exchange?.step(new Uint8Array(0)));
  assert.is(sent, "n,,\x01auth=Bearer t\x01pool=p\x01\x01");
});

test.run();
