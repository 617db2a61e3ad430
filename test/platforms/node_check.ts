// A node of an installation serves the workload over TLS, is killed, and still has every record.
// This checkout's client reads what the installed one wrote and vice versa, so that a broken codec
// cannot agree with itself.

import { deepStrictEqual, doesNotMatch, strictEqual } from "node:assert";
import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@odradek/client";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startCommand } from "../harness/processes.ts";
import { pemFile } from "../harness/security.ts";
import type { Installation } from "./installation.ts";
import { compact, FAST_CLEANER, verify, write } from "./workload.ts";

/** An emulator is many times slower. */
const TIMEOUTS = ["broker.session", "initial.broker.registration", "odradek.stall"].map(
  (name) => `${name}.timeout.ms=120000`,
);

/** On a busy machine, an emulated thread can stall for long enough to fail the liveness check. */
const ERROR_LINE = /"level":"error"(?!.*"stall":"thread")/;

export async function checkNode(installation: Installation): Promise<void> {
  const { app, addons, run } = installation;
  for (const name of ["ca", "server"]) await cp(pemFile(name), join(app, `${name}.pem`));
  const port = await freePorts(2);
  const application = ["application.mjs", `127.0.0.1:${port + 1}`, "ca.pem"];
  let node = await start(installation, port);
  try {
    await using kafka = connect(node.address);
    await write(kafka, "host");
    await compact(kafka, "compacted");
    await run([...application, "write:guest"]);
    console.log("ok   a node serves all codecs, TLS, transactions and compaction");
    if (addons !== undefined) deepStrictEqual(await loadedAddons(node), addons);
    await node.kill();
    doesNotMatch(node.output(), ERROR_LINE);
    node = await start(installation, port);
    await verify(kafka, "guest");
    await run([...application, "verify:host"]);
    strictEqual(await node.stop(), 0);
    doesNotMatch(node.output(), ERROR_LINE);
    console.log("ok   after SIGKILL, groups read exactly the committed records");
  } catch (error) {
    console.error(node.output());
    throw error;
  } finally {
    await node.kill();
  }
}

function start({ node, app, bin, env }: Installation, port: number): Promise<NodeProcess> {
  const overrides = [
    `listeners=PLAINTEXT://127.0.0.1:${port},SSL://127.0.0.1:${port + 1}`,
    `log.dirs=${join(app, "data")}`,
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
    "ssl.keystore.type=PEM",
    `ssl.keystore.location=${join(app, "server.pem")}`,
    "odradek.metrics.listener=",
    "odradek.console.listener=",
    "offsets.topic.num.partitions=3",
    "transaction.state.log.num.partitions=3",
    "odradek.reactors=3",
    "odradek.reactor.lazy.start.enable=false",
    ...FAST_CLEANER,
    ...TIMEOUTS,
  ].flatMap((setting) => ["--override", setting]);
  const options = { port, environment: env, readyMsMax: 600_000 };
  return startCommand([...node, bin, "start", ...overrides], options);
}

async function loadedAddons({ pid }: NodeProcess): Promise<string[]> {
  const maps = await readFile(`/proc/${pid}/maps`, "utf8");
  return [...new Set(maps.match(/[\w-]+(?=-linux-\w+.*\.node$)/gm))].sort();
}
