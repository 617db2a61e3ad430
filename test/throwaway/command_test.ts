// `odradek throwaway` as a process: its flags, and each way in which it exits.
// Runs in test:full, for about 12 s.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { freePort } from "../harness/ports.ts";
import { ODRADEK_COMMAND } from "../harness/processes.ts";

const test = suite("odradek throwaway");

async function start(flags: string, through: readonly string[] = []) {
  const [program = "", ...args] = [...through, ...ODRADEK_COMMAND, "throwaway"];
  const child = spawn(program, [...args, ...flags.split(" ")], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  // This event also waits for every other process that has the pipes.
  const closed = once(child, "close");
  const { value = "" } = await createInterface(child.stdout)[Symbol.asyncIterator]().next();
  return { ...JSON.parse(value), child, closed, [Symbol.dispose]: () => child.kill("SIGKILL") };
}

test("it serves its topics although its input is closed, and exits on SIGTERM", async () => {
  const port = await freePort();
  using broker = await start(`--port ${port} --topic a:3 --topic b --override num.partitions=2`);
  broker.child.stdin.end();
  assert.is(broker.bootstrapServers, `127.0.0.1:${port}`);
  {
    await using kafka = connect(broker.bootstrapServers);
    assert.is((await kafka.topic("a")).partitions.length, 3);
    assert.is((await kafka.topic("b")).partitions.length, 2);
  }
  assert.match(await textOf("throwaway", "--port", `${port}`), /port \d+: it is in use/);
  process.kill(broker.pid, "SIGTERM");
  assert.equal(await broker.closed, [0, null]);
});

test("it requires TLS and SASL, also with an authorizer", async () => {
  const authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  const acls = `--override authorizer.class.name=${authorizer} --override super.users=User:alice`;
  using broker = await start(`--tls --user alice=a=b --topic a ${acls}`);
  await using kafka = connect(broker.bootstrapServers, {
    tls: { ca: broker.caCertificate },
    sasl: { mechanism: "SCRAM-SHA-256", username: "alice", password: "a=b" },
  });
  await using producer = kafka.producer();
  assert.is((await producer.send({ topic: "a", value: "1" })).offset, 0);
});

test("it runs a registry, and exits at the end of its input on request", async () => {
  using broker = await start("--registry --exit-on-eof");
  assert.equal(await (await fetch(`${broker.schemaRegistryUrl}/subjects`)).json(), []);
  broker.child.stdin.end();
  assert.equal(await broker.closed, [0, null]);
});

test("it exits when its parent is killed", async () => {
  using broker = await start("--topic a", ["sh", "-c", '"$@" & wait', "sh"]);
  assert.is.not(broker.pid, broker.child.pid);
  broker.child.kill("SIGKILL");
  assert.equal(await broker.closed, [null, "SIGKILL"]);
});

test("invalid flags name the cause, and no password", async () => {
  for (const [flags, expected] of [
    ["--topic a:0", /1 to 10000 partitions/],
    ["--topic a,b", /one NAME/],
    ["--topic a/b", /Cannot create topic "a\/b"/],
    ["--port 70000", /0 to 65535/],
    ["--override num.partitons=2", /Unknown key/],
    ["--user alice:hunter2", /^(?!.*hunter2).*name=password/s],
  ] as const) {
    assert.match(await textOf("throwaway", ...flags.split(" ")), expected);
  }
});

test.run();
