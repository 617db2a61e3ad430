// The registry clients that exchange records with the serdes, and what it takes to install each.

import { copyFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "../harness/run_command.ts";
import { type ExchangeCase, exchangeRecords, FIXTURES } from "./exchange.ts";
import { programPath, type SchemaPeer } from "./peer.ts";
import { PROTOC_PACKAGES } from "./protoc.ts";
import { installVenv, pythonIn } from "../harness/python/venv.ts";

const PROTO_FILES = ["address.proto", "order.proto", "refund.proto"];
const ORDER: ExchangeCase = { file: "order.proto", message: "shop.Order" };
const LINE: ExchangeCase = { file: "refund.proto", message: "shop.Refund.Line" };
const NOTE: ExchangeCase = { file: "refund.proto", message: "shop.Refund.Note" };
const FORMATS: readonly ExchangeCase[] = [{ file: "order.avsc" }, { file: "order.json" }, ORDER];
const IN_HEADERS = [...FORMATS, LINE].map((one) => ({ ...one, isInHeader: true }));

async function installNpm(folder: string, packages: readonly string[]): Promise<void> {
  await writeFile(join(folder, "package.json"), '{ "private": true, "type": "module" }');
  const flags = ["--no-audit", "--no-fund", "--ignore-scripts"];
  await runCommand("npm", ["install", "--prefix", folder, ...flags, ...packages]);
}

async function generate(folder: string, flags: readonly string[]): Promise<void> {
  const protoc = ["-m", "grpc_tools.protoc", `-I${FIXTURES}`];
  await runCommand(pythonIn(folder), [...protoc, ...flags, ...PROTO_FILES]);
}

/** Installs the packages, and generates `order_pb.js` and the others beside them. */
async function installWithGeneratedCode(
  folder: string,
  packages: readonly string[],
): Promise<void> {
  await installNpm(folder, [
    ...packages,
    "@bufbuild/protobuf@2.17.0",
    "@bufbuild/protoc-gen-es@2.17.0",
  ]);
  await installVenv(folder, PROTOC_PACKAGES);
  const plugin = `--plugin=${join(folder, "node_modules", ".bin", "protoc-gen-es")}`;
  await generate(folder, [plugin, `--es_out=${folder}`, "--es_opt=import_extension=js"]);
}

/** Runs a program from within the folder, where it finds what is installed. */
function nodeCheck(
  program: string,
  cases: readonly ExchangeCase[],
  extra: string[] = [],
): SchemaPeer["check"] {
  return async ({ folder }) => {
    for (const name of [program, "lines.mjs"])
      await copyFile(programPath(name), join(folder, name));
    const node = [process.execPath, ...process.execArgv];
    return await exchangeRecords([...node, join(folder, program), ...extra], cases);
  };
}

export const registryClients: readonly SchemaPeer[] = [
  {
    name: "confluent-python",
    async install(folder) {
      const client = "confluent-kafka[avro,json,protobuf,schemaregistry]==2.17.0";
      await installVenv(folder, [client, ...PROTOC_PACKAGES]);
      await generate(folder, [`--python_out=${folder}`]);
    },
    check: ({ folder }) =>
      exchangeRecords(
        [pythonIn(folder), programPath("confluent_serializers.py"), folder],
        [...FORMATS, LINE, NOTE, ...IN_HEADERS],
      ),
  },
  {
    name: "confluent-javascript",
    install: (folder) => installWithGeneratedCode(folder, ["@confluentinc/schemaregistry@1.10.1"]),
    // It does not count map entries in message indexes, so it cannot read a Note of other clients.
    check: nodeCheck("confluent_serializers.mjs", [...FORMATS, LINE, ...IN_HEADERS]),
  },
  {
    name: "kafkajs",
    install: (folder) => installNpm(folder, ["@kafkajs/confluent-schema-registry@4.1.0"]),
    // It has neither message indexes nor ids in headers.
    check: nodeCheck("kafkajs_registry.mjs", FORMATS),
  },
  {
    name: "franz-go",
    async install(folder) {
      await copyFile(programPath("franz_go_sr.go"), join(folder, "main.go"));
      const modules = [
        "github.com/twmb/franz-go/pkg/sr@v1.9.0",
        "github.com/hamba/avro/v2@v2.31.0",
        "github.com/bufbuild/protocompile@v0.14.1",
        "google.golang.org/protobuf@v1.36.12",
      ];
      const options = { cwd: folder, env: { GOFLAGS: "-mod=mod" } };
      await runCommand("go", ["mod", "init", "client"], options);
      await runCommand("go", ["get", ...modules], options);
      await runCommand("go", ["build", "-o", "client", "main.go"], options);
    },
    check: ({ folder }) =>
      exchangeRecords([join(folder, "client")], [...FORMATS, LINE, { ...NOTE, needsMaps: true }]),
  },
  {
    // Our own serdes, with what applications pass them: generated code and Zod schemas.
    name: "generated",
    install: (folder) => installWithGeneratedCode(folder, ["zod@4.6.7"]),
    check: nodeCheck(
      "generated_types.mjs",
      [ORDER, LINE, NOTE],
      [import.meta.resolve("@odradek/serdes")],
    ),
  },
];
