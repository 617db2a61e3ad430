// Group: ACLs on a simulated node: re-authentication, fetch sessions, moves and forwarding.
// Runs in test:full.

import { uuidOf } from "@odradek/metadata/testing/image_of";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ChangingNode } from "./changing_node.ts";
import { Client, errorsIn } from "./client.ts";

const test = suite("ACLs of token groups");

const DENIED = "TOPIC_AUTHORIZATION_FAILED";
const OAUTH = {
  "sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER",
  "listener.name.clients.oauthbearer.sasl.jaas.config":
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required " +
    "unsecuredValidatorScopeClaimName=scope;",
};
const GROUPS = { "listener.name.clients.oauthbearer.odradek.oauth.groups.claim": "groups" };
const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
const FETCH = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: "orders", partitions }] };

async function start(reactors: number, settings: object): Promise<ChangingNode> {
  const node = await ChangingNode.start(reactors, { ...OAUTH, ...settings });
  await node.createTopic("orders", uuidOf(101));
  await node.grant("Allow Group:sales All Topic *");
  return node;
}

async function authenticate(client: Client, claims: object): Promise<Client> {
  const parts = [{ alg: "none" }, { sub: "eve", exp: 4e9, ...claims }];
  const token = parts.map((one) => Buffer.from(JSON.stringify(one)).toString("base64url"));
  await client.ask(SaslHandshake, 1, { mechanism: "OAUTHBEARER" });
  const authBytes = Buffer.from(`n,,\x01auth=Bearer ${token.join(".")}.\x01\x01`);
  assert.is((await client.ask(SaslAuthenticate, 2, { authBytes })).authBytes.length, 0);
  return client;
}

async function connect({ house }: ChangingNode, claims: object): Promise<Client> {
  return await authenticate(await Client.connect({ house, port: 9094 }), claims);
}

/** The verdict of the broker, which that of the controller must equal. */
async function isAllowed(client: Client): Promise<boolean> {
  const topics = [
    { name: "new", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] },
  ];
  const created = await client.ask(CreateTopics, 7, {
    topics,
    timeoutMs: 1000,
    validateOnly: true,
  });
  const errors = errorsIn(await client.ask(Fetch, 12, FETCH));
  assert.equal(errorsIn(created), errors);
  if (errors.length > 0) assert.equal(errors, [DENIED]);
  return errors.length === 0;
}

for (const [reactors, otherAcls] of [
  [1, 0],
  [3, 20],
] as const) {
  test(`verdicts follow changes (${reactors} reactors, ${otherAcls} other ACLs)`, async () => {
    const node = await start(reactors, GROUPS);
    for (let i = 0; i < otherAcls; i++) await node.grant(`Allow Group:g${i} All Topic *`);
    const eve = await connect(node, { groups: ["sales", "temps"] });
    await node.move(eve);
    assert.ok(await isAllowed(eve));
    await node.grant("Deny Group:temps All Topic *");
    assert.not.ok(await isAllowed(eve));
    assert.ok(await isAllowed(await authenticate(eve, { groups: ["sales"] })));
    await node.house.pass(2000);
    assert.not.ok(await isAllowed(await authenticate(eve, { groups: [] })));

    const incomplete = [
      {},
      ...["sales", null, ["sales", 1], [["sales"]], ["sales", "x".repeat(30_000)]].map(
        (groups) => ({ groups }),
      ),
      { groups: ["sales"], _claim_names: { groups: "src1" } },
      { groups: ["sales"], hasgroups: true },
    ];
    const verdicts = async (): Promise<boolean[]> => {
      const all = new Set<boolean>();
      for (const claims of incomplete) all.add(await isAllowed(await connect(node, claims)));
      return [...all];
    };
    await node.grant("Allow User:eve All Topic *");
    assert.equal(await verdicts(), [false], "no escape from a Deny");
    await node.revoke("Deny Group:temps All Topic *");
    assert.equal(await verdicts(), [true], "the user's own ACLs");
    await node.revoke("Allow User:eve All Topic *");
    assert.equal(await verdicts(), [false], "no Allow of a group");
    await node.house.stop();
  });
}

test("a fetch session does not outlive its groups", async () => {
  const node = await start(1, GROUPS);
  const eve = await connect(node, { groups: ["sales"] });
  const { sessionId } = await eve.ask(Fetch, 12, { ...FETCH, sessionEpoch: 0 });
  const next = async (sessionEpoch: number, groups: string[]) => {
    await node.house.pass(2000);
    await authenticate(eve, { groups });
    return errorsIn(await eve.ask(Fetch, 12, { ...FETCH, topics: [], sessionId, sessionEpoch }));
  };
  assert.equal(await next(1, ["sales"]), []);
  assert.equal(await next(2, []), ["FETCH_SESSION_ID_NOT_FOUND"]);
  await node.house.stop();
});

test("groups are off by default, and names have their prefixes", async () => {
  const node = await start(1, {
    "odradek.oauth.username.prefix": "sso-",
    "odradek.oauth.fallback.username.claim": "client.id",
    "odradek.oauth.fallback.username.prefix": "app-",
  });
  await node.grant("Allow User:app-etl All Topic *");
  await node.grant("Allow User:sso-bob All Topic *");
  await node.grant("Deny Group:temps All Topic *");
  const verdict = async (claims: object) => isAllowed(await connect(node, claims));
  assert.not.ok(await verdict({ groups: ["sales"] }));
  assert.not.ok(await verdict({ sub: "admin" }));
  assert.not.ok(await verdict({ sub: "etl", client: { id: "etl" } }));
  assert.ok(await verdict({ sub: "bob", groups: ["temps"] }));
  assert.ok(await verdict({ sub: undefined, client: { id: "etl" } }));
  await node.house.stop();
});

test.run();
