// curl produces over TLS as a user with ACLs.
// Runs in test:full.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { runCommand } from "../../harness/run_command.ts";
import { ALICE, startSecuredProduce } from "./secured_produce.ts";

test("curl produces, and a denied, oversized or invalid request writes nothing", async () => {
  await using secured = await startSecuredProduce();
  const curl = async (user: string, topic: string, second: object) => {
    const type = "Content-Type: application/vnd.kafka.json.v2+json";
    const args = [
      ...["-q", "-sS", "--noproxy", "*", "--max-time", "60", "-w", "\n%{http_code}"],
      ...["--cacert", secured.caFile, "-u", user, "-H", type, "--data-binary", "@-"],
      `${secured.broker.registryUrl}/topics/${topic}`,
    ];
    const input = JSON.stringify({ records: [{ value: "first", partition: 0 }, second] });
    const [body = "", status] = (await runCommand("curl", args, { input })).split("\n");
    return { status: Number(status), body };
  };
  const good = { value: "second", partition: 1 };
  const rejected: [status: number, cause: RegExp, ...Parameters<typeof curl>][] = [
    [401, /Authentication failed/, "alice:wrong", "own", good],
    [403, /User:alice needs Write/, ALICE, "other", good],
    [403, /is internal/, "admin:a", "_schemas", good],
    [413, /max\.message\.bytes/, ALICE, "own", { ...good, value: "x".repeat(1_100_000) }],
    [413, /2097152/, ALICE, "own", { ...good, value: "x".repeat(2 ** 21) }],
    [422, /Unknown field/, ALICE, "own", { vaule: 1 }],
  ];
  for (const [expected, cause, ...request] of rejected) {
    const { status, body } = await curl(...request);
    assert.is(status, expected, body);
    assert.match(body, cause);
  }
  assert.equal(await secured.values(), []);
  assert.is((await curl(ALICE, "own", good)).status, 200);
  assert.equal(await secured.values(), ['"first"', '"second"']);
});

test.run();
