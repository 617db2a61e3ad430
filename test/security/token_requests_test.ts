// Requests for delegation tokens, at a broker that forwards them to a controller: who may have one,
// renew it, end it and see it.

import { seededRandom } from "@odradek/base";
import * as broker from "@odradek/broker/requests/delegation_tokens";
import { answerOf, versionsOf } from "@odradek/broker/testing/requests";
import type { Circumstances, MetadataDecision } from "@odradek/controller/decide/decision";
import { delegationTokenEndpoints } from "@odradek/controller/requests/delegation_tokens";
import { type ClusterImage, EMPTY_IMAGE } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { imageOf } from "@odradek/metadata/testing/image_of";
import { allowAll, type ConnectionFacts, type Hooks, type Principal } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { CreateDelegationToken } from "@odradek/protocol/messages/create_delegation_token";
import { DescribeDelegationToken } from "@odradek/protocol/messages/describe_delegation_token";
import { ExpireDelegationToken } from "@odradek/protocol/messages/expire_delegation_token";
import { RenewDelegationToken } from "@odradek/protocol/messages/renew_delegation_token";
import type { AnyApi, RequestDraft } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("security/token_requests");

const H = 3_600_000n;
const NOW = 1_900_000_000_000;

type Client = Partial<ConnectionFacts>;

function loggedIn(name: string, more: Partial<Principal> = {}): Client {
  return { securityProtocol: "SASL_SSL", principal: { type: "User", name, ...more } };
}

const alice = loggedIn("alice");
const bob = loggedIn("bob");

/** A cluster with one broker and its controller. `granted`: what others than owners may do. */
function cluster({ secret = "secret", granted = [] as readonly string[] } = {}) {
  const state = { image: EMPTY_IMAGE as ClusterImage, now: NOW };
  const config = configOf({ "delegation.token.secret.key": secret });
  const isGranted: Hooks["authorize"] = (_, operation, { type, name }) =>
    granted.includes(`${operation} ${type} ${name}`);
  const hooks: Hooks = { ...allowAll, authorize: isGranted, allows: isGranted };
  const random = seededRandom(1);
  const controller = {
    decide: <Reply>(
      decide: (next: ClusterImage, given: Circumstances) => MetadataDecision<Reply>,
    ) => {
      const given = { now: state.now, random, config, clusterId: "", nextOffset: 0 };
      const { records, reply } = decide(state.image, { ...given, isVoter: () => true });
      state.image = imageOf(records, state.image);
      return Promise.resolve(reply);
    },
  };
  const behind = delegationTokenEndpoints({ controller, config, hooks, isForwarded: true });
  const forward = (api: AnyApi, asked: never, { principal }: { principal: Principal }) =>
    answerOf(api, find(behind, api), { ...(asked as object), connection: { principal } } as never);
  const services = { config, hooks, image: () => state.image, controller: { forward } };
  const endpoints = broker.delegationTokenEndpoints(services as never);
  return {
    state,
    endpoints,
    ask: <A extends AnyApi>(connection: Client, api: A, body: RequestDraft<A>) => {
      const [, version] = api.versions;
      return answerOf(api, find(endpoints, api), { version, body, connection });
    },
  };
}

function find(endpoints: ReturnType<typeof broker.delegationTokenEndpoints>, api: AnyApi) {
  const endpoint = endpoints.find((one) => one.api === api);
  assert.ok(endpoint);
  return endpoint;
}

const errorOf = ({ errorCode }: { readonly errorCode: number }): string => errorName(errorCode);

function newToken(draft: Partial<RequestDraft<typeof CreateDelegationToken>> = {}) {
  const owner = { ownerPrincipalType: null, ownerPrincipalName: null };
  return { ...owner, renewers: [], maxLifetimeMs: -1n, ...draft };
}

const RENEWER = { principalType: "User", principalName: "bob" };
const OF_BOB = { ownerPrincipalType: "User", ownerPrincipalName: "bob" };

test("a token is its owner's, with a secret that its id brings forth", async () => {
  const { ask } = cluster();
  const token = await ask(alice, CreateDelegationToken, newToken({ renewers: [RENEWER] }));
  assert.is(errorOf(token), "NONE");
  assert.equal([token.principalName, token.tokenRequesterPrincipalName], ["alice", "alice"]);
  assert.is(token.hmac.length, 64);
  const { tokens } = await ask(bob, DescribeDelegationToken, { owners: null });
  assert.equal(
    tokens.map((one) => [one.tokenId, one.hmac]),
    [[token.tokenId, token.hmac]],
  );
});

test("clients that have not authenticated, or did so by a token, get nothing", async () => {
  const { ask, state } = cluster({ granted: ["Describe DelegationToken x"] });
  const { hmac } = await ask(alice, CreateDelegationToken, newToken());
  const strangers: Client[] = [
    { securityProtocol: "PLAINTEXT" },
    { securityProtocol: "SSL" },
    loggedIn("alice", { isByToken: true }),
  ];
  for (const client of strangers) {
    const answers = [
      await ask(client, CreateDelegationToken, newToken()),
      await ask(client, RenewDelegationToken, { hmac, renewPeriodMs: -1n }),
      await ask(client, ExpireDelegationToken, { hmac, expiryTimePeriodMs: -1n }),
      await ask(client, DescribeDelegationToken, { owners: null }),
    ];
    for (const answer of answers) {
      assert.is(errorOf(answer), "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED");
    }
  }
  assert.is(state.image.delegationTokens.size, 1);
  const carol: Client = { ...loggedIn("CN=carol"), securityProtocol: "SSL" };
  assert.is(errorOf(await ask(carol, CreateDelegationToken, newToken())), "NONE");
});

test("owner and renewers renew and end a token, a super user does not", async () => {
  const { ask, state } = cluster();
  const { hmac } = await ask(alice, CreateDelegationToken, newToken({ renewers: [RENEWER] }));
  const renew = (client: Client, key = hmac, renewPeriodMs = 48n * H) =>
    ask(client, RenewDelegationToken, { hmac: key, renewPeriodMs });
  assert.is((await renew(bob)).expiryTimestampMs, BigInt(NOW) + 24n * H);
  const refused = await renew(loggedIn("admin"));
  assert.equal(
    [errorOf(refused), refused.expiryTimestampMs],
    ["DELEGATION_TOKEN_OWNER_MISMATCH", 0n],
  );
  assert.is(errorOf(await renew(alice, new Uint8Array(64))), "DELEGATION_TOKEN_NOT_FOUND");
  const expire = (client: Client, expiryTimePeriodMs: bigint) =>
    ask(client, ExpireDelegationToken, { hmac, expiryTimePeriodMs });
  assert.is(errorOf(await expire(loggedIn("admin"), -1n)), "DELEGATION_TOKEN_OWNER_MISMATCH");
  assert.is(errorOf(await expire(alice, H)), "NONE");
  state.now += Number(2n * H);
  assert.is(errorOf(await renew(alice)), "DELEGATION_TOKEN_EXPIRED");
  assert.is(errorOf(await expire(alice, -1n)), "NONE");
  assert.is(state.image.delegationTokens.size, 0);
});

test("a token for another user needs the right to it, and renewers are users", async () => {
  const table: [string, Parameters<typeof newToken>[0], string[]][] = [
    ["DELEGATION_TOKEN_AUTHORIZATION_FAILED", OF_BOB, []],
    ["NONE", OF_BOB, ["CreateTokens User User:bob"]],
    ["INVALID_PRINCIPAL_TYPE", { renewers: [{ ...RENEWER, principalType: "Group" }] }, []],
  ];
  for (const [error, draft, granted] of table) {
    const { ask, state } = cluster({ granted });
    const token = await ask(alice, CreateDelegationToken, newToken(draft));
    assert.equal([errorOf(token), token.tokenRequesterPrincipalName], [error, "alice"]);
    assert.is(state.image.delegationTokens.size, error === "NONE" ? 1 : 0);
  }
});

test("others see a token only by an ACL, and of the owners that they ask for", async () => {
  const granted = ["DescribeTokens User User:alice"];
  const { ask } = cluster({ granted });
  await ask(alice, CreateDelegationToken, newToken());
  await ask(bob, CreateDelegationToken, newToken());
  const seen = async (client: Client, owners: string[] | null) => {
    const names = owners?.map((principalName) => ({ principalType: "User", principalName }));
    const { tokens } = await ask(client, DescribeDelegationToken, { owners: names ?? null });
    return tokens.map(({ principalName }) => principalName).sort();
  };
  assert.equal(await seen(loggedIn("carol"), null), ["alice"]);
  assert.equal(await seen(bob, null), ["alice", "bob"]);
  assert.equal(await seen(bob, ["alice"]), ["alice"]);
  assert.equal(await seen(bob, []), []);
  assert.equal(await seen(alice, ["bob"]), []);
});

test("without a secret there are no tokens, in any version", async () => {
  const { endpoints } = cluster({ secret: "" });
  const bodies = new Map<AnyApi, object>([
    [CreateDelegationToken, { renewers: [], maxLifetimeMs: -1n }],
    [RenewDelegationToken, { hmac: new Uint8Array(1), renewPeriodMs: -1n }],
    [ExpireDelegationToken, { hmac: new Uint8Array(1), expiryTimePeriodMs: -1n }],
    [DescribeDelegationToken, { owners: null }],
  ]);
  for (const [api, body] of bodies) {
    const endpoint = find(endpoints, api);
    for (const version of versionsOf(endpoint)) {
      const asking = { version, body, connection: alice } as never;
      const answer = (await answerOf(api, endpoint, asking)) as { errorCode: number };
      assert.is(errorOf(answer), "DELEGATION_TOKEN_AUTH_DISABLED", `${api.name} ${version}`);
    }
  }
});

test("DescribeDelegationToken looks at each token once, whatever owners are named", async () => {
  const { state, ask } = cluster();
  let looks = 0;
  const token = {
    get owner() {
      looks++;
      return "User:carol";
    },
    requester: "User:carol",
    renewers: [],
  };
  state.image = { ...state.image, delegationTokens: new Map([["id", token]]) as never };
  const owners = Array.from({ length: 100 }, (_, i) => {
    return { principalType: "User", principalName: `${i}` };
  });
  const { tokens } = await ask(alice, DescribeDelegationToken, { owners });
  assert.equal([tokens.length, looks], [0, 1]);
});

test.run();
