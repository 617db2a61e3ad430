// odradek health: where it asks, and what it says. The node is a listener that answers as one.

import { execFile } from "node:child_process";
import { symlink, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { once } from "node:events";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { askHealth, readHealthFlags } from "./launcher/health.mjs";

const test = suite("health");

const REASONS = ["broker: fenced by the controller", "controller: nobody leads the quorum"];
const NOT_READY = `not ready: node 1 at localhost:9092: ${REASONS.join("; ")}`;

/** It lives, unless it is told to hang, and is not ready. */
async function answering(
  use: (address: string) => Promise<void>,
  lives = true,
): Promise<void> {
  const server = createServer(({ url }, response) => {
    const isWell = lives && url === "/livez";
    const who = { node: 1, addresses: ["localhost:9092"] };
    const body = isWell
      ? { status: "ok", reasons: [], ...who }
      : { status: "starting", reasons: REASONS, ...who };
    response.writeHead(isWell ? 200 : 503).end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const bound = server.address();
  try {
    await use(`127.0.0.1:${typeof bound === "object" ? bound?.port : ""}`);
  } finally {
    server.close();
  }
}

test("askHealth tells the reasons, and asks where the node's configuration says", () =>
  answering((address) =>
    inTemporaryDirectory(async (directory) => {
      const no = { isWell: false, line: NOT_READY };
      assert.equal(await askHealth({ isLive: false, url: `http://${address}` }, {}), no);
      const environment = { KAFKA_ODRADEK_METRICS_LISTENER: address };
      assert.equal(await askHealth({ isLive: false }, environment), no);
      const properties = join(directory, "server.properties");
      const port = address.replace(/^.*:/, "");
      await writeFile(properties, `node.id=1\nodradek.metrics.listener=0.0.0.0:${port}\n`);
      const yes = { isWell: true, line: "alive: node 1 at localhost:9092" };
      assert.equal(await askHealth({ isLive: true, properties }, {}), yes);
      // Its own node has found the port taken.
      await writeFile(properties, `node.id=2\nodradek.metrics.listener=${address}\n`);
      const line = `not alive: node 1 responds at ${address}, not node 2; give each node ` +
        "its own odradek.metrics.listener";
      assert.equal(await askHealth({ isLive: true, properties }, {}), { isWell: false, line });
    })
  ));

test("askHealth queries no other node if it cannot read the named properties", () =>
  answering((address) =>
    inTemporaryDirectory(async (directory) => {
      const environment = { KAFKA_ODRADEK_METRICS_LISTENER: address };
      const malformed = join(directory, "malformed");
      await writeFile(malformed, "node.id=\\u12");
      for (const [properties, cause] of [
        [join(directory, "typo"), "no such file"],
        [directory, "not a regular file"],
        [malformed, "line 1"],
      ] as const) {
        const { isWell, line } = await askHealth({ isLive: true, properties }, environment);
        assert.is(isWell, false, line);
        assert.match(line, /^Cannot read .*; use --url host:port/);
        assert.match(line, cause);
      }
    })
  ));

test("askHealth takes no other server for a node", async () => {
  const server = createServer((_, response) => response.end("up 1\n")).listen(0, "127.0.0.1");
  await once(server, "listening");
  const bound = server.address();
  const url = `127.0.0.1:${typeof bound === "object" ? bound?.port : ""}`;
  const { isWell, line } = await askHealth({ isLive: false, url }, {});
  server.close();
  assert.equal([isWell, line], [
    false,
    "not ready: the response is not from an Odradek health endpoint (HTTP status 200)",
  ]);
});

test("askHealth says why nobody answers", async () => {
  const nobody = await askHealth({ isLive: true, url: "127.0.0.1:1" }, {});
  assert.match(nobody.line, /^not alive: no response from 127\.0\.0\.1:1: connect ECONNREFUSED/);
  assert.not.match(nobody.line, /--url/, "it was given");
  const elsewhere = { KAFKA_ODRADEK_METRICS_LISTENER: "127.0.0.1:1" };
  assert.match((await askHealth({ isLive: true }, elsewhere)).line, /; use --url host:port to/);
  const off = await askHealth({ isLive: true }, { KAFKA_ODRADEK_METRICS_LISTENER: "" });
  assert.is(off.line, "Health endpoint disabled: odradek.metrics.listener is empty");
});

test("readHealthFlags leaves to the program what is wrong, and help", () => {
  assert.equal(readHealthFlags([]), { isLive: false });
  assert.equal(readHealthFlags(["--live", "--url", "a:1"]), { isLive: true, url: "a:1" });
  for (const args of [["--help"], ["--live", "--ready"], ["--url"], ["a", "b"]]) {
    assert.is(readHealthFlags(args), undefined, args.join(" "));
  }
});

test("odradek health ends with 0 or 1, in any order of flags", () =>
  answering(async (address) => {
    const launcher = fileURLToPath(new URL("launcher/odradek.mjs", import.meta.url));
    const ran = (...args: string[]) =>
      new Promise<[number, string]>((resolve) => {
        const all = [launcher, "health", ...args];
        execFile(process.execPath, all, (error, stdout) => {
          resolve([Number(error?.code ?? 0), stdout]);
        });
      });
    const alive = "alive: node 1 at localhost:9092\n";
    assert.equal(await ran("--live", "--url", address), [0, alive]);
    assert.equal(await ran("--url", address, "--live"), [0, alive]);
    assert.equal(await ran("--url", address), [1, `${NOT_READY}\n`]);
  }));

test("a container is healthy while its node lives, whether it serves or tells anything", () =>
  inTemporaryDirectory(async (bin) => {
    const launcher = fileURLToPath(new URL("launcher/odradek.mjs", import.meta.url));
    await symlink(launcher, join(bin, "odradek"));
    const script = fileURLToPath(new URL("../../docker/health", import.meta.url));
    const check = (address: string) => {
      const PATH = `${bin}:${process.env["PATH"]}`;
      const env = { ...process.env, PATH, KAFKA_ODRADEK_METRICS_LISTENER: address };
      return promisify(execFile)("sh", [script], { env }).then(
        ({ stdout }) => [0, stdout],
        ({ code, stdout }: { code: number; stdout: string }) => [code, stdout],
      );
    };
    await answering(async (address) => {
      assert.equal(await check(address), [0, "alive: node 1 at localhost:9092\n"]);
    });
    for (const address of ["", "127.0.0.1:1"]) {
      const [code, line] = await check(address);
      assert.is(code, 0);
      assert.match(String(line), /^alive: the process runs, and /);
    }
    await answering(async (address) => {
      assert.equal(await check(address), [1, `${NOT_READY.replace("ready", "alive")}\n`]);
    }, false);
  }));

test.run();
