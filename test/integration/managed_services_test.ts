// The recipes of docs/develop/managed_services.md and OAuth client credentials, against mocks on
// the loopback interface: an embedded broker, a token endpoint, and a stand-in for AWS's signer.
// Runs in test:full.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { systemRandom as random } from "@odradek/base";
import {
  type BrokerRefused,
  Cluster,
  type ClusterSettings,
  connect,
  parseAddresses,
} from "@odradek/client";
import { tcpTransport } from "@odradek/network";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../harness/folders.ts";

interface Mocks {
  broker: TestBroker;
  provider: Server;
  tokenEndpoint: string;
  /** The bodies of the token requests. */
  requests: string[];
  /** Statuses for the next token requests. */
  failures: number[];
}

const test = suite<Mocks>("managed services");

const ENV = {
  BOOTSTRAP_SERVERS: "replaced:9092",
  AWS_REGION: "eu-central-1",
  NAMESPACE: "shop",
  CONNECTION_STRING: "Endpoint=sb://shop.example/;SharedAccessKeyName=app;SharedAccessKey=a+b/c=",
  API_KEY: "KEY",
  API_SECRET: "api/secret",
  CLIENT_ID: "app",
  CLIENT_SECRET: "client-secret",
};
const CLIENT = {
  mechanism: "OAUTHBEARER",
  clientId: "app",
  clientSecret: "client-secret",
} as const;

test.before(async (mocks) => {
  const users = { $ConnectionString: ENV.CONNECTION_STRING, [ENV.API_KEY]: ENV.API_SECRET };
  mocks.broker = await startBroker({ topics: ["t"], tls: true, sasl: { users } });
  mocks.provider = createServer(async (request, response) => {
    mocks.requests.push(await text(request));
    const isKnown = request.headers.authorization === `Basic ${btoa("app:client-secret")}`;
    response.statusCode = mocks.failures.shift() ?? (isKnown ? 200 : 401);
    const token = { access_token: mocks.broker.token("app"), expires_in: 3600 };
    response.end(JSON.stringify(response.statusCode === 200 ? token : { error: "no" }));
  });
  await once(mocks.provider.listen(0, "127.0.0.1"), "listening");
  mocks.tokenEndpoint = `http://127.0.0.1:${(mocks.provider.address() as AddressInfo).port}/token`;
});

test.before.each((mocks) => {
  mocks.requests = [];
  mocks.failures = [];
});

test.after(async ({ broker, provider }) => {
  provider.close();
  provider.closeAllConnections();
  await broker.close();
});

/** Runs a recipe without its imports. Whatever address it names, it connects to the mock. */
function clusterOf(recipe: string, { broker, tokenEndpoint }: Mocks): Cluster {
  const redirected = (_: string, settings: ClusterSettings): Cluster => {
    assert.is(settings.tls, true);
    const { sasl } = settings;
    if (sasl !== undefined && "tokenEndpoint" in sasl) assert.is(sasl.tokenEndpoint, tokenEndpoint);
    const onWarning = (): void => undefined;
    return connect(broker.address, { ...settings, tls: broker.tls, onWarning });
  };
  const sign = async ({ region }: { region: string }) => ({ token: broker.token(region) });
  const body = `${recipe.replace(/^import .*$/gm, "")}; return kafka;`;
  const run = new Function("connect", "generateAuthToken", "process", body);
  return run(redirected, sign, { env: { ...ENV, TOKEN_ENDPOINT: tokenEndpoint } });
}

test("each recipe authenticates and writes a record", async (mocks) => {
  const page = readFileSync(join(root, "docs/develop/managed_services.md"), "utf8");
  const recipes = [...page.matchAll(/```js\n(.*?)```/gs)].map(([, code]) => code as string);
  assert.is(recipes.length, 5);
  for (const recipe of recipes) {
    await using kafka = clusterOf(recipe, mocks);
    await kafka.producer().send({ topic: "t", value: "v" });
  }
  assert.equal(mocks.requests.map(decodeURIComponent), [
    "grant_type=client_credentials&scope=https://shop.servicebus.windows.net/.default",
    "grant_type=client_credentials",
  ]);
});

test("an unavailable token endpoint is retried, and its token is reused", async (mocks) => {
  const { broker, tokenEndpoint, failures, requests } = mocks;
  failures.push(503);
  const codes: string[] = [];
  await using kafka = broker.connect({
    sasl: { ...CLIENT, tokenEndpoint },
    onWarning: ({ code }) => void codes.push(code),
  });
  await kafka.admin.listTopics();
  broker.disconnect();
  await kafka.admin.listTopics();
  assert.is(requests.length, 2);
  assert.ok(codes.includes("ODRADEK_CREDENTIALS_FAILED"));
});

test("rejected client credentials fail at once", async ({ broker, tokenEndpoint, requests }) => {
  await using kafka = broker.connect({ sasl: { ...CLIENT, tokenEndpoint, clientSecret: "wrong" } });
  const error = await kafka.admin.listTopics().catch((thrown: unknown) => thrown);
  assert.is((error as BrokerRefused).error, "SASL_AUTHENTICATION_FAILED");
  assert.is(requests.length, 1);
});

test("a principal that changes at re-authentication costs only the connection", async () => {
  const config = { "connections.max.reauth.ms": 600_000 };
  await using broker = await startBroker({ topics: ["t"], config, sasl: { users: { a: "b" } } });
  let sessions = 0;
  // The client shares the broker's clock, whose timers do not keep the process alive.
  using _awake = setInterval(() => undefined, 1000);
  await using kafka = new Cluster({
    ...{ clock: broker.clock, random, transport: tcpTransport() },
    bootstrap: parseAddresses(broker.address),
    idleTimeoutMs: Number.POSITIVE_INFINITY,
    sasl: { mechanism: "OAUTHBEARER", token: () => broker.token(`session-${++sessions}`) },
  });
  const producer = kafka.producer();
  await producer.send({ topic: "t", value: "before" });
  await broker.clock.advance(580_000);
  await producer.send({ topic: "t", value: "after" });
  assert.is(sessions, 3);
});

test("connect rejects incomplete client credentials", ({ broker, tokenEndpoint }) => {
  const cases = [
    [{ tokenEndpoint: "idp/token" }, /Invalid sasl.tokenEndpoint/],
    [{ tokenEndpoint: tokenEndpoint.replace("//", "//user:secret@") }, /without a user/],
    [{ tokenEndpoint, clientSecret: undefined }, /sasl.clientSecret is missing/],
    [{ tokenEndpoint, token: "t" }, /not both/],
  ] as const;
  for (const [options, message] of cases) {
    assert.throws(() => broker.connect({ sasl: { ...CLIENT, ...options } as never }), message);
  }
});

test.run();
