// What is made of an outcome: a line, a picture, a mark in Grafana's dashboards.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { readdir, readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { annotate } from "./annotations.ts";
import { CASES } from "./cases.ts";
import { latencyChart } from "./latency_chart.ts";
import { headLine, lineFor, type Outcome } from "./outcome.ts";

const test = suite("outcome of a fault");

const OUTCOME: Outcome = {
  fault: "kill-leader",
  on: "processes",
  seed: 1,
  what: "broker 1 killed",
  beganAt: 1_000_000,
  steadyMs: 5000,
  faultMs: 15_000,
  healMs: 30_000,
  endMs: 45_000,
  acknowledged: 9000,
  unavailableMs: 350,
  longestWaitMs: 400,
  loadPerCore: 0.5,
  errors: { "send: gone": 2, "commit: <late>": 1 },
  p99Ms: { before: 4, during: 120, after: 5 },
  problems: [],
  slices: [
    { atMs: 0, count: 50, p50Ms: 1, p99Ms: 10 },
    { atMs: 45_000, count: 50, p50Ms: 100_000, p99Ms: 1_000_000 },
  ],
};

test("lineFor puts what happened below the head that names it", () => {
  const [head, line] = [headLine(), lineFor(OUTCOME)];
  assert.match(line, /^kill-leader +broker 1 killed +350 ms +3 +4 ms +120 ms +5 ms +good$/);
  assert.is(line.indexOf("broker 1"), head.indexOf("what happened"));
  assert.is(head.indexOf("unavailable") + "unavailable".length, line.indexOf("350 ms") + 6);
  assert.match(lineFor({ ...OUTCOME, problems: ["lost"] }), /BAD$/);
});

test("latencyChart keeps every point within the picture, and the fault where it was", () => {
  const svg = latencyChart({ ...OUTCOME, what: "a < b & c" });
  assert.match(svg, /a &lt; b &amp; c/);
  const points = [...svg.matchAll(/points="([^"]+)"/g)].map(([, all = ""]) => all);
  assert.equal(points, ["60.0,240.0 950.0,40.0", "60.0,290.0 950.0,40.0"]);
  assert.match(svg, /<rect x="356\.7" y="40" width="296\.\d+" height="250"/);
});

test("annotate marks the fault's time, with the credentials of the address", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const asked = once(server, "request");
  const answered = annotate(`http://me:my%20word@127.0.0.1:${port}`, OUTCOME);
  const [request, response] = await asked;
  let body = "";
  for await (const chunk of request) body += chunk;
  response.end("{}");
  await answered;
  assert.is(request.url, "/api/annotations");
  assert.is(request.headers.authorization, `Basic ${btoa("me:my word")}`);
  assert.equal(JSON.parse(body), {
    time: 1_015_000,
    timeEnd: 1_030_000,
    tags: ["chaos", "kill-leader"],
    text: "kill-leader: broker 1 killed",
  });
  server.close();
});

test("every fault has a script", async () => {
  const folder = fileURLToPath(new URL("../../../../scripts/chaos/", import.meta.url));
  const scripts = (await readdir(folder)).filter((name) => name.endsWith(".ts"));
  const texts = await Promise.all(scripts.map((name) => readFile(`${folder}${name}`, "utf8")));
  assert.equal(
    Object.keys(CASES).filter((name) => !texts.join().includes(`"${name}"`)),
    [],
  );
});

test.run();
