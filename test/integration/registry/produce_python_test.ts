// A public client of REST Proxy v2 produces over TLS as a user with ACLs.
// Runs in test:full.
// Runs nightly.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { installPython } from "../../applications/install.ts";
import { runCommand } from "../../harness/run_command.ts";
import { ALICE, startSecuredProduce } from "./secured_produce.ts";

const CLIENT = "nlp-kafka-rest-api==1.0.0";

test("nlp-kafka-rest-api produces, and a rejected request writes nothing", async () => {
  const [python = "", ...program] = await installPython("rest_producer.py", [CLIENT]);
  await using secured = await startSecuredProduce();
  const env = { REQUESTS_CA_BUNDLE: secured.caFile, no_proxy: "*" };
  const produce = async (user: string, topic: string, size: number): Promise<number> => {
    const args = [...program, secured.broker.registryUrl, topic, user, `${size}`];
    return Number(await runCommand(python, args, { env }));
  };
  assert.is(await produce("alice:wrong", "own", 1), 401);
  assert.is(await produce(ALICE, "other", 1), 403);
  assert.is(await produce(ALICE, "own", 1_100_000), 413);
  assert.equal(await secured.values(), []);
  assert.is(await produce(ALICE, "own", 1), 200);
  assert.equal(await secured.values(), ['{"endpoint":"shop","payload":"x"}']);
});

test.run();
