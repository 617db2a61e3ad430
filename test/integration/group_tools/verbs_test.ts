// The verbs of `odradek` with names and units, on the embedded broker.
// Runs in test:full.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("verbs on a broker");

let broker: Awaited<ReturnType<typeof startBroker>>;
test.before(async () => void (broker = await startBroker()));
test.after(() => broker[Symbol.asyncDispose]());

/** The output; after a failure also the errors and the exit status. */
async function odradek(line: string, terminal = new MemoryTerminal()): Promise<string> {
  const code = await run([...line.split(" "), "--bootstrap-server", broker.address], terminal);
  return terminal.output + (code === 0 ? "" : `${terminal.remarks.join("\n")}exit ${code}`);
}

test("names are literal, and a missing one prevents the whole deletion", async () => {
  assert.match(await odradek("topics create a.1 a-1 b"), /a\.1\.\n.*a-1\.\nCreated topic b\.\n$/);
  for (const name of ["a.*", "a.1,b", "a-1|b", "(a.1)"]) {
    assert.match(await odradek(`topics delete ${name}`), /names are literal.*exit 1/s);
  }
  assert.match(await odradek("topics delete b c d"), /Topics 'c', 'd' do not exist.*exit 1/s);
  assert.is(await odradek("topics delete a.1 c --if-exists --json"), '{"deleted":["a.1"]}\n');
  assert.is(await odradek("topics list --exclude-internal"), "a-1\nb\n");
  assert.match(await odradek("topics create b c"), /^Created topic c\.\n.*'b' already.*exit 1/s);
  assert.is(await odradek("topics create c d --if-not-exists --json"), '{"created":["d"]}\n');
  assert.is(await odradek("topics delete --topic a.*|b|c|d"), "");
  assert.is(await odradek("topics list --exclude-internal"), "");
});

test("configs take units when a topic is created or altered", async () => {
  await odradek("topics create u v --config retention.ms=7d");
  assert.is(await odradek("topics alter u v --config segment.bytes=2MiB --partitions 2"), "");
  await odradek("configs alter --topic v retention.bytes=1GiB cleanup.policy=compact,delete");
  const { topics } = JSON.parse(await odradek("topics describe u v --json"));
  const shown = topics.map(({ configs }: { configs: Record<string, string> }) => [
    configs["retention.ms"],
    configs["segment.bytes"],
    configs["retention.bytes"],
    configs["cleanup.policy"],
  ]);
  assert.equal(shown, [
    ["604800000", "2097152", undefined, undefined],
    ["604800000", "2097152", "1073741824", "compact,delete"],
  ]);
  assert.is(await odradek("get-offsets v"), "v:0:0\nv:1:0\n");
  assert.match(await odradek("topics alter u"), "Nothing to change");
  await odradek("topics delete u v");
});

test("topics sizes lists the largest first, with shares of all topics", async () => {
  await odradek("topics create empty large small --partitions 1");
  await odradek(`produce large --value ${"x".repeat(30_000)}`);
  await odradek(`produce small --value ${"x".repeat(10_000)}`);
  const { topics, directories } = JSON.parse(await odradek("topics sizes --json"));
  const [large, small] = topics;
  assert.equal([large.name, large.share.toFixed(2), small.name], ["large", "0.75", "small"]);
  const [{ broker: id, path, sizeBytes, largestTopic }] = directories;
  assert.equal([sizeBytes, largestTopic], [large.sizeBytes + small.sizeBytes, "large"]);
  const one = await odradek(`topics sizes small --broker ${id} --log-dir ${path}/ --json`);
  assert.equal(JSON.parse(one).topics, [small]);
  assert.match(await odradek("topics sizes"), /^TOPIC .*\nlarge +29\.4 kB +1 +74\.9%\nsmall /);
  const seen = new MemoryTerminal("", { isOutputSeen: true });
  assert.match(await odradek("topics sizes", seen), /^large .* 74\.9% █{15}$/m);
  assert.match(await odradek("topics sizes --broker 77"), /Broker 77 is unknown or down.*exit 1/);
  assert.match(await odradek("topics sizes --log-dir /no"), `expected one of ${path}`);
});

test.run();
