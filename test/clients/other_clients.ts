// Client libraries of other languages, with what it takes to install each.

import { copyFile, mkdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { compileJava, kafkaClasses, quickJava } from "../harness/java/kafka.ts";
import type { Client } from "./client.ts";
import type { ClientGroups } from "./groups/scenarios.ts";
import { installVenv, pythonIn } from "../harness/python/venv.ts";
import { runCommand } from "../harness/run_command.ts";
import { BY_CERTIFICATE, type ClientSecurity } from "./security.ts";

export const CONFLUENT_KAFKA = "confluent-kafka==2.17.0";
export const AIOKAFKA = "aiokafka==0.15.0";
export const FRANZ_GO = "github.com/twmb/franz-go@v1.22.6";
const ALL = ["none", "gzip", "snappy", "lz4", "zstd"];
const CRAMJAM = "cramjam==2.16.0";
const PYTHON_CODECS = ["python-snappy==0.7.3", CRAMJAM, "lz4==4.4.5", "zstandard==0.26.0"];
/** The newest for which lz4 is built. */
const LZ4_PYTHON_VERSION = "3.14";
const program = (name: string): string =>
  fileURLToPath(new URL(`programs/${name}`, import.meta.url));

const kcat: Client = {
  name: "kcat",
  codecs: ALL,
  mayRepeat: false,
  async install() {
    const said = await runCommand("kcat", ["-V"]);
    return /Version (\S+ \(.*?\))|librdkafka (\S+)/.exec(said)?.[0] ?? said.trim();
  },
  command: () => ["bash", program("kcat.sh")],
};

/** A package with what it needs to compress, in a folder of its own. */
function python(
  name: string,
  wanted: readonly string[],
  options: {
    readonly file: string;
    readonly pythonVersion?: string;
    readonly transactions?: string;
    readonly member?: string;
    readonly codecs?: readonly string[];
    readonly mayRepeat?: boolean;
    readonly logins?: readonly ClientSecurity[];
  },
): Client {
  const run = (file: string) => (folder: string) => [pythonIn(folder), program(file)];
  return {
    name: wanted[0] ?? name,
    codecs: options.codecs ?? ALL,
    mayRepeat: options.mayRepeat ?? false,
    logins: options.logins ?? [],
    async install(folder) {
      await installVenv(folder, wanted, options.pythonVersion);
      const ask = `import importlib.metadata as m; print(m.version("${name}"))`;
      return (await runCommand(pythonIn(folder), ["-c", ask])).trim();
    },
    command: run(options.file),
    transactions: options.transactions === undefined
      ? undefined
      : { command: run(options.transactions) },
    groups: options.member === undefined ? undefined : { command: run(options.member) },
  };
}

/**
 * Builds programs against `module`, which is `path@version`, and returns its version. A program is
 * a list of source files; its executable in `folder` is named after the first.
 */
export async function buildGo(
  folder: string,
  module: string,
  programs: readonly (readonly string[])[],
): Promise<string> {
  const source = join(folder, "source");
  await mkdir(source, { recursive: true });
  for (const path of programs.flat()) await copyFile(path, join(source, basename(path)));
  const options = { cwd: source, env: { GOFLAGS: "-mod=mod" } };
  await runCommand("go", ["mod", "init", "client"], options);
  await runCommand("go", ["get", module], options);
  for (const paths of programs) {
    const files = paths.map((path) => basename(path));
    await runCommand("go", ["build", "-o", `${folder}/`, ...files], options);
  }
  const output = await runCommand("go", ["list", "-m", module.replace(/@.*/, "")], options);
  return output.trim().split(" ")[1] ?? output;
}

function go(
  name: string,
  module: string,
  { file, transactions, groups, share, mayRepeat = false }: {
    readonly file: string;
    readonly transactions?: string;
    readonly groups?: Omit<ClientGroups, "command"> & { readonly file: string };
    readonly share?: string;
    readonly mayRepeat?: boolean;
  },
): Client {
  const files = [file, transactions, groups?.file, share].filter((one) => one !== undefined);
  const run = (wanted: string) => (folder: string) => [join(folder, basename(wanted, ".go"))];
  return {
    name,
    codecs: ALL,
    mayRepeat,
    install: (folder) => buildGo(folder, module, files.map((one) => [program(one)])),
    command: run(file),
    transactions: transactions === undefined ? undefined : { command: run(transactions) },
    groups: groups && { ...groups, command: run(groups.file) },
    share: share === undefined ? undefined : { command: run(share) },
  };
}

/** Kafka's own, from the classpath that `--kafka` tells. */
export function javaClient(): Client & { readonly groups: ClientGroups } {
  let classpath = "";
  const run = (name: string) => (folder: string) =>
    ["java", ...quickJava(classpath), "-cp", `${classpath}:${folder}`, name];
  return {
    name: "kafka-clients (Java)",
    codecs: ALL,
    mayRepeat: false,
    async install(folder) {
      classpath = await kafkaClasses();
      const sources = ["Client", "Transactions", "Member", "Worker"]
        .map((name) => program(`Java${name}.java`));
      await compileJava(sources, classpath, folder);
      return /kafka-clients-([\d.]+)\.jar/.exec(
        await runCommand("bash", ["-c", `ls -d ${classpath.replaceAll(":", " ")}`]),
      )?.[1] ?? "unknown";
    },
    command: run("JavaClient"),
    transactions: { command: run("JavaTransactions") },
    groups: { command: run("JavaMember") },
    share: { command: run("JavaWorker") },
  };
}

export const otherClients: readonly Client[] = [
  kcat,
  python("kafka-python", ["kafka-python==2.0.2", "six==1.17.0", ...PYTHON_CODECS], {
    file: "kafka_python.py",
    pythonVersion: LZ4_PYTHON_VERSION,
    mayRepeat: true,
  }),
  python("kafka-python", ["kafka-python==3.0.13", ...PYTHON_CODECS], {
    file: "kafka_python.py",
    pythonVersion: LZ4_PYTHON_VERSION,
    mayRepeat: true,
  }),
  python("confluent-kafka", [CONFLUENT_KAFKA], {
    file: "confluent_kafka_program.py",
    transactions: "confluent_kafka_transactions.py",
    member: "confluent_kafka_member.py",
    logins: [BY_CERTIFICATE],
  }),
  python("aiokafka", [AIOKAFKA, CRAMJAM], { file: "aiokafka_program.py" }),
  go("franz-go", FRANZ_GO, {
    file: "franz_go.go",
    transactions: "franz_go_transactions.go",
    // A GroupTransactSession reports only the first revocation between two transactions.
    groups: { file: "franz_go_member.go", lacksCallbacks: ["transactions"] },
    share: "franz_go_worker.go",
  }),
  go("sarama", "github.com/IBM/sarama@v1.63.0", {
    file: "sarama.go",
    transactions: "sarama_transactions.go",
  }),
  go("kafka-go", "github.com/segmentio/kafka-go@v0.4.51", {
    file: "kafka_go.go",
    mayRepeat: true,
  }),
];
