// Authentication, failover and errors of the registry client.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SchemaRegistryError, RegistryUnavailable, schemaRegistry } from "../mod.ts";
import { failureOf, MemoryRegistry } from "../testing/memory_registry.ts";

const test = suite("registry client");

test("credentials come from the options or the URL; each request fetches a token", async () => {
  const server = new MemoryRegistry();
  server.override = (_, { headers }) => Response.json([new Headers(headers).get("authorization")]);
  const basic = [`Basic ${btoa("ann:p@ss")}`];
  assert.equal(
    await server.client({ auth: { username: "ann", password: "p@ss" } }).subjects(),
    basic,
  );
  assert.equal(await server.client({}, "http://ann:p%40ss@registry.test/base/").subjects(), basic);
  assert.is(server.requests.at(-1), "GET http://registry.test/base/subjects");
  let count = 0;
  const client = server.client({ auth: { token: async () => `t${++count}` } });
  assert.equal([await client.subjects(), await client.subjects()], [["Bearer t1"], ["Bearer t2"]]);
});

test("a subject is one segment of the path", async () => {
  const server = new MemoryRegistry();
  await server.client().register("shop/money.proto", { schema: '"int"' });
  assert.equal(server.requests, ["POST http://registry.test/subjects/shop%2Fmoney.proto/versions"]);
  for (const subject of ["", ".", ".."]) {
    const error = await failureOf(() => server.client().setCompatibility("NONE", subject));
    assert.match(error.message, "Invalid subject");
  }
});

test("the client fails over, and then stays with the URL that responds", async () => {
  const server = new MemoryRegistry();
  server.override = ({ host }) => Response.json([], { status: host === "a.test" ? 503 : 200 });
  const client = server.client({}, "http://a.test,http://b.test");
  await client.subjects();
  await client.subjects();
  assert.equal(
    server.requests.map((line) => line[11]),
    ["a", "b", "b"],
  );
});

test("an outage is retried, and a rejection or a deletion is not", async () => {
  const server = new MemoryRegistry();
  const client = server.client({ retries: 1 });
  server.override = () => {
    throw new TypeError("fetch failed", { cause: new Error("connect ECONNREFUSED") });
  };
  const outage = await failureOf(() => client.subjects());
  assert.instance(outage, RegistryUnavailable);
  assert.is(
    outage.message,
    "Cannot reach the schema registry at http://registry.test: connect ECONNREFUSED",
  );
  assert.is(server.requests.splice(0).length, 2);
  await failureOf(() => client.deleteSubject("a"));
  server.override = () => Response.json({ error_code: 40901, message: "No" }, { status: 409 });
  const rejection = await failureOf(() => client.register("a", { schema: "" }));
  assert.instance(rejection, SchemaRegistryError);
  assert.equal({ ...rejection }, { name: "SchemaRegistryError", status: 409, code: 40901 });
  assert.is(server.requests.length, 2);
});

test("a deletion goes to the next URL only if it cannot have reached the first", async () => {
  const server = new MemoryRegistry();
  const client = server.client({}, "http://a.test,http://b.test");
  server.override = () => new Response("", { status: 500 });
  await failureOf(() => client.deleteVersion("a", "latest"));
  assert.is(server.requests.length, 1);
  server.override = ({ host }) => {
    if (host === "a.test") throw new Error("connect ECONNREFUSED 127.0.0.1:8081");
    return Response.json(3);
  };
  assert.is(await client.deleteVersion("a", "latest"), 3);
});

test("the timeout includes fetching a token", async () => {
  const pending = Promise.withResolvers<string>();
  const timer = setTimeout(() => pending.resolve("late"), 60_000);
  const client = new MemoryRegistry().client({
    auth: { token: () => pending.promise },
    timeoutMs: 1,
  });
  assert.instance(await failureOf(() => client.subjects()), RegistryUnavailable);
  clearTimeout(timer);
});

test("invalid options are rejected without showing a password", () => {
  const rejects = (call: () => unknown, expected: string): void =>
    assert.throws(
      call,
      ({ message }: Error) => message.includes(expected) && !/secret/.test(message),
    );
  rejects(() => schemaRegistry("ann:secret@host:8081"), "URL with credentials");
  rejects(() => schemaRegistry("https://ann:secret,x@host"), "URL with credentials");
  rejects(() => schemaRegistry("ftp://ann:sec/secret@host"), "Invalid schema registry URL");
  rejects(() => schemaRegistry("http://host", { tls: {} }), "expected https://HOST:PORT");
  rejects(
    () => schemaRegistry("http://host", { password: "secret" } as never),
    'option "password"',
  );
  rejects(() => schemaRegistry("http://host", { timeoutMs: 0 }), "Invalid timeoutMs 0");
});

test("an unknown option is rejected before any request", async () => {
  const fetch = () => Promise.reject(new Error("A request was sent"));
  const url = "http://127.0.0.1:1";
  const nested = [{ tls: { cer: "x" } }, { auth: { usernam: "u", password: "p" } }];
  for (const options of nested) {
    assert.throws(() => schemaRegistry(url, options as never), /of (tls: use cert|auth: use user)/);
  }
  const deleting = schemaRegistry(url, { fetch }).deleteSubject("s", { permanant: true } as never);
  assert.match(await deleting.then(String, String), "of deleteSubject(): use permanent");
});

test.run();
