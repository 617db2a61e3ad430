// What brokers tell of quotas and SCRAM users, and what they hand on.

import { allowAll } from "@odradek/network";
import { imageOf } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import { DescribeClientQuotas } from "@odradek/protocol/messages/describe_client_quotas";
import {
  DescribeUserScramCredentials,
} from "@odradek/protocol/messages/describe_user_scram_credentials";
import { UnregisterBroker } from "@odradek/protocol/messages/unregister_broker";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ControllerLink } from "../cluster/controller_link.ts";
import { answerOf, versionsOf } from "../testing/requests.ts";
import { describeClientQuotasEndpoint } from "./describe_client_quotas.ts";
import { describeUserScramCredentialsEndpoint } from "./describe_user_scram_credentials.ts";
import { forwardedEndpoints } from "./forwarded.ts";

const test = suite("kept requests");

const bytes = new Uint8Array([1]);
const keys = { salt: bytes, storedKey: bytes, serverKey: bytes, iterations: 4096 };
const quota = (key: string, value: number, parts: Record<string, string | null>) => ({
  type: "ClientQuotaRecord" as const,
  entity: Object.entries(parts).map(([entityType, entityName]) => ({ entityType, entityName })),
  key,
  value,
  remove: false,
});
const image = imageOf([
  // Told in the same order, whichever was set first.
  quota("consumer_byte_rate", 2, { user: "u" }),
  quota("producer_byte_rate", 1, { user: "u" }),
  quota("producer_byte_rate", 3, { user: "u", "client-id": "c" }),
  quota("producer_byte_rate", 4, { user: null }),
  { type: "UserScramCredentialRecord", name: "alice", mechanism: 1, ...keys },
  { type: "UserScramCredentialRecord", name: "alice", mechanism: 2, ...keys },
]);
const services = { image: () => image, hooks: allowAll };

test("DescribeClientQuotas tells the quotas of the entities that match", async () => {
  const endpoint = describeClientQuotasEndpoint(services);
  const find = async (matchType: number, match: string | null, strict: boolean) => {
    const body = { components: [{ entityType: "user", matchType, match }], strict };
    const { entries } = await answerOf(DescribeClientQuotas, endpoint, { version: 1, body });
    return entries?.map(({ values }) => values.map(({ value }) => value)).sort();
  };
  assert.equal(await find(0, "u", false), [[1, 2], [3]]);
  assert.equal(await find(0, "u", true), [[1, 2]]);
  assert.equal(await find(1, null, false), [[4]]);
  assert.equal(await find(2, null, false), [[1, 2], [3], [4]]);
});

test("DescribeClientQuotas refuses filters that mean nothing", async () => {
  const endpoint = describeClientQuotasEndpoint(services);
  const user = { entityType: "user", matchType: 2, match: null };
  const cases: [typeof user[], string][] = [
    [[{ ...user, entityType: "" }], "Invalid empty entity type."],
    [[{ ...user, entityType: "nope" }], "Unsupported entity type nope"],
    [[{ ...user, matchType: 9 }], "Unknown match type 9"],
    [[{ ...user, matchType: 0 }], "set match string to null"],
    [[user, user], "Entity type user cannot appear more than once"],
    [[user, { ...user, entityType: "ip" }], "Invalid entity filter component combination"],
  ];
  for (const version of versionsOf(endpoint)) {
    for (const [components, message] of cases) {
      const body = { components, strict: false };
      const answer = await answerOf(DescribeClientQuotas, endpoint, { version, body });
      assert.match(answer.errorMessage ?? "", message);
      assert.is(answer.entries, null);
    }
  }
});

test("DescribeUserScramCredentials tells mechanisms, of all or of those asked for", async () => {
  const endpoint = describeUserScramCredentialsEndpoint(services);
  const ask = async (names: string[] | null) => {
    const users = names?.map((name) => ({ name })) ?? null;
    const asking = { version: 0, body: { users } };
    const { results } = await answerOf(DescribeUserScramCredentials, endpoint, asking);
    return results.map(({ user, errorCode, credentialInfos }) => [
      user,
      errorName(errorCode),
      credentialInfos.map(({ mechanism }) => mechanism),
    ]);
  };
  assert.equal(await ask(null), [["alice", "NONE", [1, 2]]]);
  assert.equal(await ask(["bob", "alice", "bob"]), [
    ["bob", "DUPLICATE_RESOURCE", []],
    ["alice", "NONE", [1, 2]],
  ]);
  assert.equal(await ask(["bob"]), [["bob", "RESOURCE_NOT_FOUND", []]]);
});

test("forwardedEndpoints hand on the request and give back the answer", async () => {
  const asked: unknown[] = [];
  const answer = { errorCode: 102, errorMessage: "Who?" };
  const forward = (...all: unknown[]) => Promise.resolve((asked.push(all[1]), answer));
  const controller = { forward } as unknown as ControllerLink;
  const endpoint = forwardedEndpoints({ controller }).find(({ api }) => api === UnregisterBroker);
  assert.ok(endpoint);
  const body = { brokerId: 7 };
  const given = await answerOf(UnregisterBroker, endpoint, { version: 0, body });
  assert.equal([given.errorCode, given.errorMessage], [102, "Who?"]);
  assert.equal(asked, [{ version: 0, body }]);
});

test.run();
