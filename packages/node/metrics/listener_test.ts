// Metrics over HTTP: pages, bounds, and a port that another has.

import { once } from "node:events";
import { connect, createServer, type Server } from "node:net";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { gauge, type ScrapeScope, type Series } from "./family.ts";
import { listenForMetrics, type MetricsPlace } from "./listener.ts";

const test = suite("metrics listener");

const warnings: string[] = [];
const logger = pino({
  level: "warn",
  hooks: { logMethod: (args) => void warnings.push(String(args[0])) },
});

/** How often families were asked for. */
function told() {
  let asked = 0;
  return {
    families: () => {
      asked++;
      return Promise.resolve([
        gauge("small", "A small one.", asked),
        { ...gauge("large", "A large one.", 1), isDetailed: true },
      ]);
    },
    liveness: { isWell: true, status: "ok", reasons: [] },
    partitions: async () => ({ isWell: true, status: "ok", reasons: [] }),
    readiness: { isWell: false, status: "starting", reasons: ["not yet"] },
  };
}

function place(changes: Partial<MetricsPlace["listener"]> = {}): MetricsPlace {
  const listener = { host: "127.0.0.1", port: 0, isAskedFor: true, ...changes };
  return { listener, who: { node: 7, addresses: ["a:1"] }, taken: [], logger };
}

async function serving(use: (base: string, port: number) => Promise<void>): Promise<void> {
  const listening = await listenForMetrics(told(), place());
  const port = listening?.address.port ?? 0;
  try {
    await use(`http://127.0.0.1:${port}`, port);
  } finally {
    await listening?.close();
  }
}

async function occupied(use: (port: number) => Promise<void>): Promise<void> {
  const server: Server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  try {
    await use(typeof address === "object" ? address?.port ?? 0 : 0);
  } finally {
    server.close();
  }
}

async function failure(place: MetricsPlace): Promise<string> {
  try {
    await listenForMetrics(told(), place);
    return "none";
  } catch (error) {
    return (error as Error).message;
  }
}

test("listenForMetrics serves its pages, made once a second at most", () =>
  serving(async (base) => {
    const all = await Promise.all([1, 2, 3].map(() => fetch(`${base}/metrics?x=1`)));
    const texts = await Promise.all(all.map((one) => one.text()));
    assert.is(all[0]?.headers.get("content-type"), "text/plain; version=0.0.4; charset=utf-8");
    assert.equal(texts.map((text) => /^small (\d+)$/m.exec(text)?.[1]), ["1", "1", "1"]);
    assert.match(texts[0] ?? "", /^large 1$/m);
    assert.not.match(await (await fetch(`${base}/public_metrics`)).text(), /large/);
    assert.is((await fetch(`${base}/livez`)).status, 200);
    const ready = await fetch(`${base}/readyz`);
    assert.equal([ready.status, await ready.json()], [
      503,
      { status: "starting", reasons: ["not yet"], node: 7, addresses: ["a:1"] },
    ]);
  }));

test("listenForMetrics generates series only as fast as a client reads them", async () => {
  const scopes: unknown[] = [];
  const ended = Promise.withResolvers<number>();
  let seriesCount = 1200;
  function* series(): Series {
    let i = 0;
    try {
      for (; i < seriesCount; i++) yield [`i="${i}"`, i];
    } finally {
      if (seriesCount > 1200) ended.resolve(i);
    }
  }
  const families = async (scope?: ScrapeScope) => {
    scopes.push(scope);
    return [{ ...gauge("long", "A long one.", 0), samples: [], series }];
  };
  await using stack = new AsyncDisposableStack();
  const listening = await listenForMetrics({ ...told(), families }, place());
  stack.defer(() => listening?.close());
  const base = `http://127.0.0.1:${listening?.address.port}`;
  const lines = (await (await fetch(`${base}/metrics`)).text()).split("\n");
  assert.equal([lines.length, lines.at(-2)], [1203, 'long{i="1199"} 1199']);
  seriesCount = Number.POSITIVE_INFINITY;
  await (await fetch(`${base}/metrics`)).body?.cancel();
  assert.ok(await ended.promise > 0, "generation stops when the client disconnects");
  assert.is(await (await fetch(`${base}/public_metrics`)).text(), "");
  assert.equal(scopes.at(-1), { hasDetails: false });
});

test("listenForMetrics says what else it would not do", () =>
  serving(async (base) => {
    assert.is((await fetch(`${base}/nothing`)).status, 404);
    assert.is((await fetch(`${base}/toString`)).status, 404);
    const posted = await fetch(`${base}/metrics`, { method: "POST", body: "x".repeat(100_000) });
    assert.equal([posted.status, posted.headers.get("connection")], [405, "close"]);
    const headers = { "x-long": "x".repeat(10_000) };
    assert.is((await fetch(`${base}/livez`, { headers })).status, 431);
  }));

for (const [clients, sent] of [
  ["silent", ""],
  ["slow", "GET /livez HTTP/1.1\r\nHost: "],
  ["idle", "GET /livez HTTP/1.1\r\nHost: node\r\n\r\n"],
] as const) {
  test(`listenForMetrics limits connections, and answers a probe despite ${clients} ones`, () =>
    serving(async (base, port) => {
      const sockets = Array.from({ length: 40 }, () => connect({ host: "127.0.0.1", port }));
      let ended = 0;
      await new Promise<void>((resolve) => {
        for (const socket of sockets) {
          socket.on("error", () => undefined).resume().write(sent);
          socket.on("close", () => ++ended === 8 && resolve());
        }
      });
      const status = await fetch(`${base}/livez`).then(({ status }) => status, String);
      for (const socket of sockets) socket.destroy();
      assert.is(status, 200);
    }));
}

test("listenForMetrics: a port that is taken is an error, or where nobody asked a warning", () =>
  occupied(async (port) => {
    const line = `Cannot serve metrics on 127.0.0.1:${port}: the port is in use`;
    assert.is(
      await failure(place({ port })),
      `${line}; set odradek.metrics.listener to another address, or disable metrics with ` +
        "odradek.metrics.listener=",
    );
    assert.is(await listenForMetrics(told(), place({ port, isAskedFor: false })), undefined);
    const remedy = "set odradek.metrics.listener to a free address";
    assert.equal(warnings, [`${line}: metrics are disabled on this node; ${remedy}`]);
  }));

test("listenForMetrics: a port of listeners is taken, though it is not open yet", async () => {
  const message = await failure({ ...place({ port: 9092 }), taken: [9092] });
  assert.match(
    message,
    /^Cannot serve metrics on 127.0.0.1:9092: the port is already used in listeners; /,
  );
});

test("listenForMetrics shows metrics only to who has the token, and health to all", () =>
  inTemporaryDirectory(async (directory) => {
    const tokenFile = join(directory, "token");
    assert.match(await failure(place({ tokenFile })), "Cannot use odradek.metrics.token.file: ");
    await writeFile(tokenFile, "\n");
    assert.match(await failure(place({ tokenFile })), /there is no token in/);
    await writeFile(tokenFile, "first\n");
    const listening = await listenForMetrics(told(), place({ tokenFile }));
    const base = `http://127.0.0.1:${listening?.address.port}`;
    const status = async (path: string, authorization?: string): Promise<number> => {
      const headers = authorization === undefined ? {} : { authorization };
      return (await fetch(base + path, { headers })).status;
    };
    try {
      for (const path of ["/metrics", "/public_metrics", "/client_metrics", "/health/partitions"]) {
        assert.is(await status(path), 401, path);
        assert.is(await status(path, "Bearer firs"), 401, path);
        assert.is(await status(path, "Bearer first"), 200, path);
      }
      assert.is(await status("/livez"), 200);
      await writeFile(tokenFile, "second");
      assert.is(await status("/metrics", "Bearer first"), 401);
      assert.is(await status("/metrics", "Bearer second"), 200);
    } finally {
      await listening?.close();
    }
  }));

test("listenForMetrics binds the other hosts too, each once, and no further one", async () => {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as { readonly port: number };
  await once(probe.close(), "close");
  const otherHosts = ["127.0.0.2", "127.0.0.1", "127.0.0.2"];
  const listener = { host: "127.0.0.1", port, otherHosts, isAskedFor: false };
  const before = warnings.length;
  const listening = await listenForMetrics(told(), { ...place(), listener });
  const served = (): Promise<boolean[]> =>
    Promise.all(
      [1, 2, 3].map((last) =>
        fetch(`http://127.0.0.${last}:${port}/livez`).then(({ ok }) => ok, () => false),
      ),
    );
  const whileOpen = await served().finally(() => listening?.close());
  assert.equal([whileOpen, await served()], [[true, true, false], [false, false, false]]);
  assert.is(warnings.length, before);
});

test("listenForMetrics serves nothing where it is switched off", async () => {
  assert.is(await listenForMetrics(told(), { ...place(), listener: undefined }), undefined);
});

test.run();
