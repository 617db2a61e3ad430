// odradek doctor beside real nodes: each of the usual faults is made, and named. One broker is as
// it should be, another is started again with one fault after the other.

import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ClusterNodes } from "./cluster_nodes.ts";
import { freePorts, startProcess, temporaryFolder } from "../harness/processes.ts";

const [CONTROLLER, GOOD, BAD] = [1, 2, 3] as const;
const DEADLINE_MS = 60_000;

class OneBadBroker extends ClusterNodes {
  /** Of the bad one, at its next start. */
  advertised = "";
  readonly port: number;

  constructor(folder: string, port: number) {
    super({
      folder,
      places: new Map([
        [CONTROLLER, { controllerPort: port }],
        [GOOD, { port: port + 1 }],
        [BAD, { port: port + 2 }],
      ]),
      overrides: ["broker.session.timeout.ms=5000", "broker.heartbeat.interval.ms=300"],
      overridesOf: (id) =>
        id === BAD ? [`advertised.listeners=PLAINTEXT://${this.advertised}`] : [],
    });
    this.port = port;
  }

  async advertise(address: string): Promise<void> {
    this.advertised = address;
    await this.stop(BAD);
    await this.restart(BAD);
  }
}

const test = suite<{ nodes: OneBadBroker }>("odradek doctor");

test.before(async (house) => {
  const port = await freePorts(4);
  house.nodes = new OneBadBroker(await temporaryFolder("doctor"), port);
  await house.nodes.restart(CONTROLLER);
  await house.nodes.restart(GOOD);
});

test.after(({ nodes }) => nodes[Symbol.asyncDispose]());

async function examine(servers: string): Promise<[code: number, text: string]> {
  const terminal = new MemoryTerminal();
  const code = await run(["doctor", "--bootstrap-server", servers], terminal);
  return [code, terminal.output + terminal.remarks.join("\n")];
}

test("doctor finds nothing where nothing is wrong", async ({ nodes }) => {
  const good = nodes.addressOf(GOOD);
  assert.equal(await examine(good), [
    0,
    `bootstrap ${good}: ok\ncontrollers: ok\nnode 2 at ${good}: ok\n` +
    "groups: ok\nnew topics: ok\n",
  ]);
});

test("doctor names a wrong advertised host", async ({ nodes }) => {
  await nodes.advertise(`nowhere.invalid:${nodes.port + 2}`);
  const [code, text] = await examine(nodes.addressOf(GOOD));
  assert.is(code, 1);
  assert.match(text, /^node 2 at .*: ok$/m);
  assert.match(text, /^node 3 at nowhere\.invalid:\d+: cannot resolve host nowhere\.invalid/m);
  assert.match(text, /^ {2}set advertised\.listeners of node 3 to a host that clients can reach/m);
});

test("doctor names a port that is not published", async ({ nodes }) => {
  await nodes.advertise(`127.0.0.1:${nodes.port + 3}`);
  const [code, text] = await examine(nodes.addressOf(GOOD));
  assert.is(code, 1);
  assert.match(text, /^node 3 at 127\.0\.0\.1:\d+: connection refused\n {2}publish this port/m);
});

test("doctor names two nodes with one address", async ({ nodes }) => {
  await nodes.advertise(nodes.addressOf(GOOD));
  const [code, text] = await examine(nodes.addressOf(GOOD));
  assert.is(code, 1);
  assert.match(text, /^node 2 at .*: ok$/m);
  assert.match(text, /^node 3 at .*: node 2 advertises the same address/m);
  assert.match(text, /^ {2}set advertised\.listeners of node 3 to a unique address/m);
});

test("doctor names a broker that is fenced", async ({ nodes }) => {
  await nodes.advertise(nodes.addressOf(BAD));
  await nodes.kill(BAD);
  const deadline = performance.now() + DEADLINE_MS;
  let [code, text] = await examine(nodes.addressOf(GOOD));
  while (!text.includes("fenced") && performance.now() < deadline) {
    [code, text] = await examine(nodes.addressOf(GOOD));
  }
  assert.is(code, 1);
  assert.match(text, /^node 3 at .*: fenced: .*\n {2}start node 3, which is also unreachable/m);
});

test("doctor names addresses of two clusters", async ({ nodes }) => {
  const dataDir = join(nodes.folder, "other");
  const other = await startProcess({ port: await freePorts(1), dataDir });
  try {
    const good = nodes.addressOf(GOOD);
    const [code, text] = await examine(`${good},${other.address}`);
    assert.is(code, 1);
    const fault = `bootstrap ${other.address}: it belongs to cluster `;
    assert.ok(text.includes(fault), text);
    assert.match(text, `but ${good} belongs to AAAAAAAAQACAAAAAAAAAAQ`);
  } finally {
    await other.kill();
  }
});

test("doctor names controllers that are not reached", async ({ nodes }) => {
  await nodes.kill(CONTROLLER);
  const [code, text] = await examine(nodes.addressOf(GOOD));
  assert.is(code, 1);
  assert.match(text, /^controllers: the brokers cannot reach an active controller: /m);
  assert.match(
    text,
    /^ {2}check that a majority of the controllers is running, .* controller\.quorum/m,
  );
});

test.run();
