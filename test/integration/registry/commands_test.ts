// `odradek schemas`, and `produce` and `consume` with a schema registry.
// Runs in test:full.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { prepareFolder, runBlocks } from "../../harness/page_session.ts";
import { freePort } from "../../harness/ports.ts";

interface Setup {
  broker: TestBroker;
  folder: string;
}

const test = suite<Setup>("schema registry commands");

const order = (...fields: object[]): string =>
  JSON.stringify({
    type: "record",
    name: "Order",
    fields: [{ name: "total", type: "long" }, ...fields],
  });
const PAGE = new URL("../../../docs/operate/schema_registry.md", import.meta.url);
const FILES = {
  "order.avsc": order(),
  "broken.avsc": order({ name: "note", type: "string" }),
  "next.avsc": order({ name: "note", type: "string", default: "" }),
  "key.json": '{"type":"integer"}',
  "money.proto": 'syntax = "proto3"; message Money { int32 cents = 1; }',
  "sale.proto":
    'syntax = "proto3"; import "money.proto"; message A {} message Sale { Money price = 1; }',
};

test.before(async (setup) => {
  setup.broker = await startBroker({ registry: true });
  setup.folder = await temporaryFolder("schemas");
  for (const [name, text] of Object.entries(FILES)) await writeFile(join(setup.folder, name), text);
});

test.after(async ({ broker, folder }) => {
  await broker.close();
  await removeFolder(folder);
});

/** A word that starts with "./" is a file in the folder. */
async function odradek({ broker, folder }: Setup, line: string, input = "") {
  const words = line.split(" ").map((word) => (word.startsWith("./") ? join(folder, word) : word));
  const servers = line.startsWith("schemas") ? [] : ["--bootstrap-server", broker.address];
  const registry = line.includes("--schema-registry")
    ? []
    : ["--schema-registry", broker.registryUrl];
  const terminal = new MemoryTerminal(input);
  const code = await run([...words, ...servers, ...registry], terminal);
  return { code, output: terminal.output.trim(), errors: terminal.remarks.join("\n") };
}

async function output(setup: Setup, line: string, input = ""): Promise<string> {
  const result = await odradek(setup, line, input);
  assert.is(result.code, 0, `${line}: ${result.errors}`);
  return result.output;
}

test("schemas registers, checks, lists, shows and deletes", async (setup) => {
  const schemas = (line: string): Promise<string> => output(setup, `schemas ${line}`);
  assert.match(await schemas("check --subject a --file ./order.avsc"), "a has no versions yet");
  assert.is(
    await schemas("register --subject a --file ./order.avsc"),
    "Version 1 of a, id 1: registered",
  );
  assert.match(await schemas("register --subject a --file ./order.avsc"), "already registered");
  for (const verb of ["check", "register"]) {
    const { code, output, errors } = await odradek(
      setup,
      `schemas ${verb} --subject a --file ./broken.avsc`,
    );
    assert.is(code, 1);
    assert.match(output + errors, "field Order.note has no default");
  }
  assert.match(await schemas("check --subject a --file ./next.avsc"), "is compatible with a");
  await schemas("register --subject a --file ./next.avsc");
  assert.is(await schemas("list"), "a");
  assert.match(await schemas("list --subject a"), /^VERSION +ID +TYPE\n1 +1 +AVRO\n2 +2 +AVRO$/);
  assert.is(
    await schemas("show --subject a --schema-version 1"),
    JSON.stringify(JSON.parse(order()), null, 2),
  );
  assert.equal(JSON.parse(await schemas("show --id 2 --json")).usages, [
    { subject: "a", version: 2 },
  ]);
  assert.is(await schemas("compatibility --subject a"), "BACKWARD");
  await schemas("compatibility --subject a --set full");
  assert.is(await schemas("compatibility --subject a"), "FULL");
  const latest = "delete --subject a --schema-version latest --permanent";
  assert.is(await schemas(latest), "Permanently deleted version 2 of a");
  assert.match(await schemas("delete --subject a"), "Soft-deleted version 1 of a");
  assert.equal([await schemas("list"), await schemas("list --deleted")], ["", "a"]);
  await schemas("delete --subject a --permanent");
  assert.is(await schemas("list --deleted --json"), "[]");
});

test("produce encodes JSON, and consume decodes it exactly", async (setup) => {
  const lines = '7\t{"total":9007199254740993}\n';
  const flags =
    "--value-schema ./order.avsc --key-schema ./key.json --reader-property parse.key=true";
  await output(setup, `produce --topic orders ${flags}`, lines);
  await output(setup, "produce --topic orders --key plain", '{"total": 2}\n');
  const consume = "consume --topic orders --tail 2";
  assert.is(
    await output(setup, `${consume} --formatter-property print.key=true`),
    `${lines}plain\t{"total":2}`,
  );
  assert.match(
    await output(setup, `${consume} --json`),
    '"key":7,"keyFormat":"schema","value":{"total":9007199254740993}',
  );
  assert.match(await output(setup, `${consume} --value-deserializer hex`), /\n00[\da-f]{8}04$/);
});

test("produce selects a Protobuf message of a schema with references", async (setup) => {
  await output(setup, "schemas register --subject money --file ./money.proto");
  await output(
    setup,
    "schemas register --subject sales-value --file ./sale.proto --reference money.proto=money:1",
  );
  await output(setup, "produce --topic sales --value-message Sale", '{"price":{"cents":5}}\n');
  assert.is(await output(setup, "consume --topic sales --tail 1"), '{"price":{"cents":5}}');
});

test("errors name the line, the field and the remedy", async (setup) => {
  const errorsOf = async (line: string, input = ""): Promise<string> => {
    const { code, errors } = await odradek(setup, line, input);
    assert.is(code, 1, line);
    return errors;
  };
  assert.match(await errorsOf("produce --topic none", "{}"), "pass one with --value-schema");
  assert.match(
    await errorsOf(
      "produce --topic bad --value-schema ./order.avsc",
      '{"total":1}\n{"total":"x"}\n',
    ),
    /line 2 does not match .* bad-value: total: expected a long, found string. Line 1 was/,
  );
  await setup.broker
    .connect()
    .producer()
    .send({ topic: "bad", value: Uint8Array.of(0, 0, 0, 9, 9) });
  assert.match(await errorsOf("consume --topic bad --tail 2"), "offset 1: Cannot load schema 2313");
  assert.is(
    await output(setup, "consume --topic bad --tail 2 --skip-message-on-error"),
    '{"total":1}',
  );
  assert.match(await errorsOf("produce --topic bad", "\n"), "line 1 is empty");
  assert.match(await errorsOf("schemas register --subject b --file ./sale.proto"), "--reference");
  const https = setup.broker.registryUrl.replace("http", "https");
  assert.match(await errorsOf(`schemas list --schema-registry ${https}`), "does not use TLS");
  const nowhere = `--schema-registry 127.0.0.1:${await freePort()}`;
  for (const line of ["schemas list", "produce --topic bad", "consume --topic bad --tail 2"]) {
    assert.match(await errorsOf(`${line} ${nowhere}`), "Cannot reach the schema registry at");
  }
  assert.match(await errorsOf("schemas show --subject none"), "Subject 'none' not found");
  assert.match(
    await errorsOf("schemas register --subject a --file ./order.txt"),
    "use --schema-type",
  );
});

test("the commands of the manual run", async () => {
  await using broker = await startBroker({ registry: true });
  const folder = await temporaryFolder("schemas-page");
  const [, chapter = ""] = (await readFile(PAGE, "utf8")).split("\n## Use the command line\n");
  const [, commands = ""] = /```sh\n(.*?)```/s.exec(chapter) ?? [];
  const text = commands
    .replace(/odradek schemas \w+/g, "$& --schema-registry http://localhost:8081")
    .replace(/odradek (produce|consume)/g, `$& --bootstrap-server ${broker.address}`);
  await prepareFolder(folder);
  const replaced = new Map([["http://localhost:8081", broker.registryUrl]]);
  const result = await runBlocks([{ language: "sh", text }], { folder, replaced, environment: {} });
  await removeFolder(folder);
  assert.is(result.code, 0, result.output);
  assert.match(result.output, /^\{"total":120\}$.*^Permanently deleted version 1/ms);
});

test("--registry-config has the credentials and the CA", async (setup) => {
  await using broker = await startBroker({
    registry: true,
    tls: true,
    sasl: { users: { ann: "secret" } },
  });
  const ca = join(setup.folder, "ca.pem");
  await writeFile(ca, broker.tls?.ca ?? "");
  const list = async (properties: string) => {
    await writeFile(join(setup.folder, "registry"), `ssl.ca.location=${ca}\n${properties}`);
    return await odradek({ ...setup, broker }, "schemas list --json --registry-config ./registry");
  };
  assert.match((await list("")).errors, "set basic.auth.user.info");
  assert.is((await list("basic.auth.user.info=ann:secret")).output, "[]");
});

test("produce skips only trailing blank lines, and reports deep nesting", async (setup) => {
  const [produce, line] = ["produce --topic blanks --value-schema ./order.avsc", '{"total":1}\n'];
  await output(setup, produce, `${line}\n \r\n`);
  assert.match((await odradek(setup, produce, `${line}\n${line}`)).errors, "line 2 is empty");
  const deep = `${"[".repeat(100_000)}${2n ** 60n}${"]".repeat(100_000)}`;
  assert.match((await odradek(setup, produce, deep)).errors, "line 1 is nested too deeply");
});

test.run();
