// The launcher grants a node the directories that this node will read in its configuration.

import { writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readText } from "./flags/text_file.ts";
import { logDirs } from "./launcher/log_dirs.mjs";

const test = suite("log_dirs");

const IDENTITY = [
  "process.roles=broker,controller",
  "node.id=1",
  "controller.listener.names=CONTROLLER",
  "listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2",
  "controller.quorum.bootstrap.servers=127.0.0.1:2",
].join("\n");

interface Given {
  /** Undefined: there is no file. */
  readonly file?: Uint8Array;
  readonly environment?: Readonly<Record<string, string>>;
  readonly overrides?: readonly string[];
}

const utf8 = (text: string): Uint8Array => Buffer.from(text);
const file = (lines: string): Uint8Array => utf8(`${IDENTITY}\n${lines}\n`);
const IDENTITY_IN_ENVIRONMENT = Object.fromEntries(
  IDENTITY.split("\n").map((line) => {
    const [key = "", text = ""] = line.split("=");
    return [`KAFKA_${key.toUpperCase().replaceAll(".", "_")}`, text];
  }),
);

const CASES: readonly (readonly [string, Given, string[]])[] = [
  ["a continued line", { file: file("log.dirs=/a1,\\\n  /a2") }, ["/a1", "/a2"]],
  ["an escape", { file: file("log.dirs=/d\\u00fcsseldorf") }, ["/düsseldorf"]],
  ["a byte-order mark", { file: utf8(`\uFEFFlog.dirs=/a\n${IDENTITY}`) }, ["/a"]],
  ["UTF-16", { file: Buffer.from(`\uFEFFlog.dirs=/a\n${IDENTITY}`, "utf16le") }, ["/a"]],
  ["a key that comes twice", { file: file("log.dirs=/a\nlog.dirs : /b") }, ["/b"]],
  ["no directories", { file: file("") }, ["/tmp/kafka-logs"]],
  ["log.dir beside log.dirs", { file: file("log.dir=/a\nlog.dirs=/b, /c") }, ["/b", "/c"]],
  ["a metadata.log.dir", { file: file("log.dirs=/a\nmetadata.log.dir=/m") }, ["/a", "/m"]],
  [
    "a file under variables and overrides",
    {
      file: file("log.dirs=/a\nmetadata.log.dir=/m"),
      environment: { KAFKA_LOG_DIRS: "/b", KAFKA_CFG_METADATA_LOG_DIR: "/n" },
      overrides: ["log.dirs=/c"],
    },
    ["/c", "/n"],
  ],
  ["nothing", {}, ["./data"]],
  ["variables that are no keys", { environment: { KAFKA_HOME: "/a", KAFKA_OPTS: "" } }, ["./data"]],
  ["variables of applications", { environment: { KAFKA_BROKERS: "a:9092" } }, ["./data"]],
  ["a directory alone", { environment: { KAFKA_LOG_DIR: "/a" } }, ["/a"]],
  ["a node of the environment", { environment: IDENTITY_IN_ENVIRONMENT }, ["/tmp/kafka-logs"]],
];

for (const [what, { file, environment = {}, overrides = [] }, expected] of CASES) {
  test(`logDirs and the node find the same in ${what}`, () =>
    inTemporaryDirectory(async (folder) => {
      const path = join(folder, "server.properties");
      if (file !== undefined) await writeFile(path, file);
      const args = [
        ...(file === undefined ? [] : [path]),
        ...overrides.flatMap((override) => ["--override", override]),
      ];
      const absolute = expected.map((dir) => resolve(dir));
      assert.equal(logDirs(args, environment), absolute);
      const properties = file === undefined ? undefined : await readText(path);
      const { node } = readNodeConfig({ properties, environment, overrides });
      const ofNode = new Set([...node.logDirs, node.metadataLogDir].map((dir) => resolve(dir)));
      assert.equal([...ofNode], absolute);
    }));
}

test("logDirs follows references, and leaves alone what is left of a path without one", () => {
  const provider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider";
  const settings = [
    "config.providers=env",
    `config.providers.env.class=${provider}`,
    "log.dirs=/data/a,${env:DATA}/b",
  ];
  const args = settings.flatMap((setting) => ["--override", setting]);
  assert.equal(logDirs(args, { DATA: "/more" }), ["/data/a", "/more/b"]);
  assert.equal(logDirs(args, {}), []);
});

test.run();
