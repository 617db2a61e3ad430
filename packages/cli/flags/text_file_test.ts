// Files of users, in every form in which editors, shells and spreadsheets save them.

import { spawnSync } from "node:child_process";
import { truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Fault } from "@odradek/base";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readOffsets } from "../groups/reset_file.ts";
import { readJson } from "../input/json_file.ts";
import { readPartitionList, readTopicPartition } from "../input/partition_list.ts";
import { readSettings } from "../launcher/settings.mjs";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { connection } from "./connection.ts";
import { readProperties, readText } from "./text_file.ts";

const test = suite("text_file");

const FORMS: readonly (readonly [string, (text: string) => Uint8Array])[] = [
  ["UTF-8", (text) => Buffer.from(text)],
  ["UTF-8 with a mark", (text) => Buffer.from(`\uFEFF${text}`)],
  ["UTF-16 with a mark", (text) => Buffer.from(`\uFEFF${text}`, "utf16le")],
  ["UTF-16 of the other order", (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16()],
  ["line ends of Windows", (text) => Buffer.from(text.replaceAll("\n", "\r\n"))],
  ["line ends of old Macs", (text) => Buffer.from(text.replaceAll("\n", "\r"))],
];

async function message(promise: Promise<unknown>): Promise<string> {
  return await promise.then(() => "it was taken", (error: Error) => error.message);
}

for (const [form, save] of FORMS) {
  const withFile = (text: string, use: (path: string) => Promise<void>): Promise<void> =>
    inTemporaryDirectory(async (folder) => {
      const path = join(folder, "file");
      await writeFile(path, save(text));
      await use(path);
    });

  test(`a configuration in ${form} does not open a node that its first line closes`, () =>
    withFile("authorizer.class.name=x.Authorizer\nnode.id=1\n", async (path) => {
      const properties = await readText(path);
      const read = () => readNodeConfig({ properties, environment: {}, overrides: [] });
      assert.throws(read, /^Cannot start with authorizer\.class\.name="x\.Authorizer" .* line 1\)/);
    }));

  test(`--command-config in ${form} counts from its first line on`, () =>
    withFile("security.protocol=SASL_SSL\nclient.id=a\n", async (path) => {
      const connecting = connection({ commandConfig: path }, { terminal: new MemoryTerminal() });
      assert.match(await message(connecting), /^Cannot use sasl\.mechanism: Kerberos/);
    }));

  test(`--add-config-file in ${form} is read`, () =>
    withFile("retention.ms=1\\\n  000\nsegment.ms = 5\n", async (path) => {
      const expected = [["retention.ms", "1000"], ["segment.ms", "5"]];
      assert.equal([...await readProperties(path)], expected);
    }));

  test(`JSON in ${form} is read`, () =>
    withFile('{\n  "partitions": [{ "topic": "t", "partition": 0 }]\n}\n', async (path) => {
      const partitions = readPartitionList(await readJson(path), readTopicPartition);
      assert.equal(partitions, [{ topic: "t", partition: 0 }]);
    }));

  test(`CSV in ${form} is read`, () =>
    withFile("t,0,5\nt,1,7\n", async (path) => {
      const read = (await readOffsets(path, ["g"], new MemoryTerminal()))("g");
      assert.equal(read.map(({ partition, offset }) => [partition, offset]), [[0, 5], [1, 7]]);
    }));
}

test("what cannot be read is refused with its name", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    assert.match(await message(readJson(path)), `Cannot read "${path}": `);
    await writeFile(path, Buffer.from('{ "topic": "ü" }', "latin1"));
    const why = "it is not valid UTF-8; save it as UTF-8";
    assert.is(await message(readJson(path)), `Cannot read "${path}": ${why}`);
    await writeFile(path, "{ partitions: [] }");
    const error: unknown = await readJson(path).catch((thrown: unknown) => thrown);
    assert.instance(error, Fault);
    assert.match((error as Fault).message, `Cannot read "${path}" as JSON: `);
  }));

test("the launcher and the commands reject properties in another encoding, by name", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    for (const [bytes, problem] of [
      [Buffer.from("broker.rack=ü", "latin1"), "is not valid UTF-8"],
      [Buffer.from("broker.rack=a", "utf16le"), "contains NUL characters"],
    ] as const) {
      await writeFile(path, bytes);
      const expected = `Cannot read "${path}": it ${problem}; save it as UTF-8`;
      assert.is(await message(readProperties(path)), expected);
      assert.is(readSettings([path], {}).problem, expected);
    }
  }));

test("a line that was appended in UTF-8 to a UTF-16 file is rejected, not lost", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    const problem = /, line 2: a key has non-ASCII characters and no value, .* save the file as/;
    for (const line of ["security.protocol=SSL\n", "security.protocol=SASL_SSL\r\n"]) {
      const littleEndian = Buffer.from("\ufeffclient.id=a\r\n", "utf16le");
      for (const first of [littleEndian, Buffer.from(littleEndian).swap16()]) {
        await writeFile(path, Buffer.concat([first, Buffer.from(line)]));
        const terminal = new MemoryTerminal();
        const error = await message(connection({ commandConfig: path }, { terminal }));
        assert.match(error, `Cannot read "${path}"`);
        assert.match(error, problem);
        const sources = { properties: await readText(path), environment: {}, overrides: [] };
        assert.throws(() => readNodeConfig(sources), problem);
      }
    }
  }));

test("an oversized --command-config is rejected with its size and the limit", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    await writeFile(path, "");
    await truncate(path, 600e6);
    const connecting = connection({ commandConfig: path }, { terminal: new MemoryTerminal() });
    const sizes = "it has 600000000 bytes, and the limit is 4194304 bytes (4 MiB)";
    assert.is(await message(connecting), `Cannot read "${path}": ${sizes}`);
  }));

test("a device that never ends is rejected as properties and as a truststore", async () => {
  const limit = "it is larger than the limit of 4194304 bytes";
  assert.match(await message(readProperties("/dev/zero")), limit);
  const commandProperty = new Map([
    ["security.protocol", "SSL"],
    ["ssl.truststore.location", "/dev/zero"],
  ]);
  const connecting = connection({ commandProperty }, { terminal: new MemoryTerminal() });
  assert.match(await message(connecting), limit);
});

test("the launcher finds an oversized or invalid file, and leaves a device to the node", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    for (const content of [Buffer.alloc(5e6), Buffer.from("fffe61", "hex")]) {
      await writeFile(path, content);
      assert.is(readSettings([path], {}).problem, await message(readText(path)));
    }
    const { isFileUnread, problem } = readSettings(["/dev/zero"], {});
    assert.equal([isFileUnread, problem], [true, undefined]);
  }));

for (const path of ["-", "/dev/stdin"]) {
  test(`${path} is standard input, as often as it is read`, () => {
    const module = JSON.stringify(new URL("./text_file.ts", import.meta.url));
    const code = `import { readText } from ${module};
      const read = () => readText(${JSON.stringify(path)}).then(JSON.parse);
      console.log(JSON.stringify([await read(), await read()]));`;
    const args = [...process.execArgv, "--input-type=module", "--eval", code];
    const { stdout, stderr } = spawnSync(process.execPath, args, { input: '{"version":1}' });
    assert.is(`${stdout}`, '[{"version":1},{"version":1}]\n', `${stderr}`);
  });
}

test.run();
