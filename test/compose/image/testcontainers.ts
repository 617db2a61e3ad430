// Runs the Kafka modules of Testcontainers on the image. Each program prints what it consumed.

import { cp, mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import * as assert from "uvu/assert";
import { CACHE } from "../../harness/folders.ts";
import { QUICK_JAVA } from "../../harness/java/kafka.ts";
import { mavenClasses } from "../../harness/java/maven.ts";
import { PYTHON_VERSION } from "../../harness/python/venv.ts";
import { runCommand } from "../../harness/run_command.ts";
import { pemFile } from "../../harness/security.ts";
import { docker } from "../project.ts";
import { IMAGE } from "./container.ts";

type Run = (command: string, ...args: string[]) => Promise<string>;

/** Copies a program to a folder that keeps its libraries between runs. */
async function prepare(program: string): Promise<Run> {
  const cwd = join(CACHE, "testcontainers", program.replace(".", "-"));
  await mkdir(cwd, { recursive: true });
  await cp(join(import.meta.dirname, "programs", program), join(cwd, program));
  await docker("tag", IMAGE, `${IMAGE}:8.0.0`);
  const env = {
    // The programs remove their containers, so no other image is needed.
    TESTCONTAINERS_RYUK_DISABLED: "true",
    TESTCONTAINERS_CHECKS_DISABLE: "true",
    // The engine is local. In a container, the modules would otherwise connect to a gateway.
    TESTCONTAINERS_HOST_OVERRIDE: "localhost",
    TESTCONTAINERS_CONNECTION_MODE: "docker_host",
    PYENV_VERSION: PYTHON_VERSION,
  };
  return (command, ...args) => runCommand(command, args, { cwd, env });
}

export async function checkJava(): Promise<void> {
  const run = await prepare("RoundTrip.java");
  const classes = await mavenClasses([
    "org.testcontainers:testcontainers-kafka:2.0.5",
    "org.apache.kafka:kafka-clients:4.4.0",
  ]);
  const output = await run("java", ...QUICK_JAVA, "-cp", classes, "RoundTrip.java");
  assert.is(output, "apache\nconfluent\ndeprecated\n");
}

export async function checkNode(): Promise<void> {
  // The module's container must not be healthy before its node has started.
  const early = ": /tmp/testcontainers_start.sh; ! /etc/kafka/docker/health";
  assert.match(await docker("run", "--rm", IMAGE, "sh", "-c", early), "not ready");
  const run = await prepare("round_trip.mjs");
  const packages = ["@testcontainers/kafka@12.2.0", "testcontainers@12.2.4", "kafkajs@2.2.4"];
  await run("npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", ...packages);
  const output = await run(process.execPath, "round_trip.mjs", dirname(pemFile("ca")));
  assert.is(output, "plaintext\nscram\n");
}

export async function checkPython(): Promise<void> {
  const run = await prepare("round_trip.py");
  await run(`python${PYTHON_VERSION}`, "-m", "venv", "venv");
  // The Kafka module imports `packaging` without declaring it.
  const packages = ["testcontainers==4.16.0", "packaging", "confluent-kafka==2.17.0"];
  await run("venv/bin/pip", "install", ...packages);
  assert.is(await run("venv/bin/python", "round_trip.py"), "python\n");
}

export async function checkGo(): Promise<void> {
  const run = await prepare("round_trip.go");
  await run("sh", "-c", "test -f go.mod || go mod init roundtrip");
  const module = "github.com/testcontainers/testcontainers-go/modules/kafka@v0.45.0";
  await run("go", "get", module, "github.com/twmb/franz-go/pkg/kgo@v1.22.6");
  assert.is(await run("go", "run", "round_trip.go"), "go\n");
}
