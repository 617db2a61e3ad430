// Tokens from an issuer on this machine: when they are asked for, and what a refusal says.

import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { Fault } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PeerRefused } from "../../../outgoing/peer_refused.ts";
import { issuedTokens } from "./token_endpoint.ts";

const test = suite("sasl/client/token endpoint");

type Answer = (response: ServerResponse, count: number) => void;

interface Issuer {
  readonly asked: string[];
  readonly tokens: () => Promise<string>;
  readonly clock: SimulatedClock;
  readonly server: Server;
}

async function issuer(answer: Answer): Promise<Issuer> {
  const asked: string[] = [];
  const server = createServer(async (request: IncomingMessage, response) => {
    let body = "";
    for await (const chunk of request) body += String(chunk);
    asked.push(`${request.headers.authorization} ${body}`);
    answer(response, asked.length);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/token`;
  const clock = new SimulatedClock();
  const endpoint = { url, clientId: "me", clientSecret: "hush", scope: "a b", timeoutMs: 5000 };
  return { asked, tokens: issuedTokens(endpoint, clock), clock, server };
}

test("issuedTokens keeps a token for most of its life", async () => {
  const { asked, tokens, clock, server } = await issuer((response, count) => {
    response.end(JSON.stringify({ access_token: `token ${count}`, expires_in: 100 }));
  });
  assert.equal(await Promise.all([tokens(), tokens()]), ["token 1", "token 1"]);
  await clock.runUntil(79_000);
  assert.is(await tokens(), "token 1");
  await clock.runUntil(81_000);
  assert.is(await tokens(), "token 2");
  const credentials = Buffer.from("me:hush").toString("base64");
  assert.is(asked[0], `Basic ${credentials} grant_type=client_credentials&scope=a+b`);
  server.close();
});

const REFUSED: readonly [what: string, answer: Answer, isFinal: boolean, why: RegExp][] = [
  ["wrong secret", (response) => response.writeHead(401).end("no"), true, /status 401, no$/],
  ["busy issuer", (response) => response.writeHead(503).end(), false, /status 503/],
  ["answer without a token", (response) => response.end("{}"), false, /no access_token/],
  ["answer without end", (response) => response.write("x".repeat(2_000_000)), false, /too large/],
  ["answer that is no JSON", (response) => response.end("<p>"), false, /not JSON/],
  [
    "way to another host",
    (response) => response.writeHead(307, { location: "http://127.0.0.1:1/" }).end(),
    false,
    /Cannot get a token/,
  ],
];

for (const [what, answer, isFinal, why] of REFUSED) {
  test(`issuedTokens tells of a ${what}, and keeps the secret`, async () => {
    const { tokens, server } = await issuer(answer);
    const error = (await tokens().catch((thrown: unknown) => thrown)) as Error;
    assert.ok(error instanceof Fault);
    assert.is(error instanceof PeerRefused, isFinal);
    assert.match(error.message, why);
    assert.not.match(error.message, /hush/);
    server.close();
  });
}

test.run();
