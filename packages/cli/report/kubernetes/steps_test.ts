// The report of a cluster on Kubernetes, with a kubectl that tells of one it has in a file:
// sections, files, findings, and secrets wherever people put them.
// Runs in test:full.

import { chmod, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../../program.ts";
import { MemoryTerminal } from "../../testing/memory_terminal.ts";
import { openReport } from "../content.ts";

const test = suite("report of Kubernetes");

const SECRET = "hunter2-of-the-test";

/** Answers `get` with the resources of the kinds and labels that are asked for. */
const KUBECTL = `
const [verb, ...rest] = process.argv.slice(2);
const { appendFileSync, readFileSync } = require("node:fs");
appendFileSync(process.env.FAKE + ".calls", JSON.stringify([verb, ...rest]) + "\\n");
const objects = JSON.parse(readFileSync(process.env.FAKE, "utf8"));
const flags = rest.filter((one) => one.startsWith("--"));
const [what, name] = rest.filter((one) => !one.startsWith("--"));
if (verb === "logs") {
  if (flags.includes("--previous")) {
    console.error("previous terminated container not found");
    process.exit(1);
  }
  console.log("started with password=${SECRET}");
} else if (verb === "exec") {
  console.error("no such file");
  process.exit(127);
} else if (what === "namespace") {
  if (name !== "kafka") {
    console.error('Error from server (NotFound): namespaces "' + name + '" not found');
    process.exit(1);
  }
  console.log(JSON.stringify({ kind: "Namespace", metadata: { name } }));
} else {
  const selector = flags.find((one) => one.startsWith("--selector="));
  const [, label, values] = /=([^ =]+)(?: in \\((.*)\\)|=.*)$/.exec(selector ?? "") ?? [];
  const value = values?.split(",") ?? [selector?.split("=").at(-1)];
  const kinds = what.split(",").map((one) => one.replace(/\\..*/, ""));
  const items = objects.filter(({ kind, metadata: { labels = {} } }) =>
    kinds.some((one) => [kind.toLowerCase() + "s", kind.toLowerCase() + "es"].includes(one)) &&
    (label === undefined || value.includes(labels[label])));
  console.log(JSON.stringify({ kind: "List", items }));
}
`;

const labels = { "strimzi.io/cluster": "my-cluster" };
const secret = { apiVersion: "v1", kind: "Secret", data: { any: btoa(SECRET) } };
const OBJECTS = [
  {
    ...secret,
    metadata: {
      name: "user",
      labels,
      annotations: {
        "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify({
          stringData: { any: SECRET },
        }),
      },
    },
  },
  {
    kind: "ConfigMap",
    metadata: { name: "settings", labels },
    data: { "server.config": `a=b\nssl.keystore.password=${SECRET}\nlog.dirs=/d\n` },
  },
  {
    kind: "Pod",
    metadata: { name: "my-cluster-kafka-0", labels },
    spec: {
      containers: [
        { name: "kafka", env: [{ name: "STORE_PASSWORD", value: `${SECRET} and more` }] },
      ],
    },
    status: {
      phase: "Running",
      conditions: [{ type: "Ready", status: "False", lastTransitionTime: "2026-12-23T03:00:00Z" }],
      containerStatuses: [
        {
          restartCount: 3,
          state: { waiting: { reason: "CrashLoopBackOff" } },
          lastState: {
            terminated: { reason: "OOMKilled", exitCode: 137, finishedAt: "2026-12-23T03:00:00Z" },
          },
        },
      ],
    },
  },
  {
    kind: "CustomResourceDefinition",
    metadata: { name: "kafkas.kafka.strimzi.io", labels: { app: "strimzi" } },
  },
  {
    apiVersion: "kafka.strimzi.io/v1",
    kind: "Kafka",
    metadata: { name: "my-cluster" },
    status: {
      conditions: [{ type: "Ready", status: "False", reason: "InvalidResource", message: "no" }],
    },
  },
  {
    kind: "Event",
    metadata: { name: "e" },
    type: "Warning",
    reason: "BackOff",
    message: `restarting, token=${SECRET}`,
    involvedObject: { kind: "Pod", name: "my-cluster-kafka-0" },
    lastTimestamp: "2026-12-23T03:00:00Z",
  },
];

interface Called {
  readonly code: number;
  readonly said: string;
  readonly calls: readonly (readonly string[])[];
}

async function report(folder: string, ...args: string[]): Promise<Called> {
  const [program, script, file] = ["kubectl", "kubectl.cjs", "objects"].map((one) =>
    join(folder, one),
  ) as [string, string, string];
  await writeFile(program, `#!/bin/sh\nexec "${process.execPath}" "${script}" "$@"\n`);
  await chmod(program, 0o755);
  await writeFile(script, KUBECTL);
  await writeFile(file, JSON.stringify(OBJECTS));
  const terminal = new MemoryTerminal();
  Object.assign(terminal.environment, { PATH: folder, FAKE: file });
  const code = await run(["report", "--out-dir", folder, ...args], terminal);
  const calls = await readFile(`${file}.calls`, "utf8").catch(() => "");
  return {
    code,
    said: terminal.output + terminal.remarks.join("\n"),
    calls: calls.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line)])),
  };
}

const CLUSTER = ["--namespace=kafka", "--cluster=my-cluster"];

async function contentOf(folder: string, said: string) {
  const [, name = ""] = /^Report file (.*) created$/m.exec(said) ?? [];
  const path = join(folder, name);
  const content = await openReport(path);
  const texts = new Map<string, string>();
  for (const one of content.names) texts.set(one, (await content.text(one)) ?? "");
  return { path, texts };
}

test("it has the files that users of Strimzi know, and no secret", () =>
  inTemporaryDirectory(async (folder) => {
    const { code, said, calls } = await report(folder, ...CLUSTER);
    assert.is(code, 0, said);
    assert.match(said, /^pods\n {4}pod\/my-cluster-kafka-0$/m);
    const { path, texts } = await contentOf(folder, said);
    for (const file of [
      "secrets/user.yaml",
      "configmaps/settings.yaml",
      "pods/my-cluster-kafka-0.yaml",
      "kafkas/my-cluster.yaml",
      "customresourcedefinitions/kafkas.kafka.strimzi.io.yaml",
      "events/events.txt",
      "logs/my-cluster-kafka-0.log",
    ]) {
      assert.ok(texts.has(`reports/${file}`), file);
    }
    for (const [name, text] of texts) {
      assert.not.ok(text.includes(SECRET) || text.includes(btoa(SECRET)), `${name}: ${text}`);
    }
    assert.match(texts.get("reports/secrets/user.yaml") ?? "", /^data:\n {2}any: <hidden>$/m);
    assert.match(texts.get("reports/configmaps/settings.yaml") ?? "", /^ {4}log\.dirs=\/d$/m);
    // A node would end, or ignore it.
    assert.not.ok(calls.some((call) => /kill|QUIT/i.test(call.join(" "))));
    const terminal = new MemoryTerminal();
    await run(["report", "show", path], terminal);
    assert.match(
      terminal.output,
      /^error: pod my-cluster-kafka-0: not ready \(Running\): CrashLoop/m,
    );
    assert.match(terminal.output, /^ {2}raise its memory limit/m);
    assert.match(terminal.output, /^error: Kafka my-cluster: InvalidResource: no$/m);
  }));

test("--secrets=all tells them, --secrets=off does not ask for them", () =>
  inTemporaryDirectory(async (folder) => {
    const { said } = await report(folder, ...CLUSTER, "--secrets=all");
    const { texts } = await contentOf(folder, said);
    assert.match(texts.get("reports/secrets/user.yaml") ?? "", btoa(SECRET));
    await inTemporaryDirectory(async (other) => {
      const { calls } = await report(other, ...CLUSTER, "--secrets=off");
      assert.not.ok(calls.some(([verb, what]) => verb === "get" && what?.includes("secrets")));
    });
  }));

test("what is not there is said in a line", () =>
  inTemporaryDirectory(async (folder) => {
    const said = async (...args: string[]) => {
      const called = await report(folder, ...args);
      assert.is(called.code, 1);
      return called.said;
    };
    assert.match(await said("--namespace=other", "--cluster=a"), /namespaces "other" not found$/);
    assert.match(
      await said("--namespace=kafka", "--cluster=a"),
      /^There is no cluster a in namesp/,
    );
    assert.match(
      await said("--namespace=kafka"),
      /^--namespace and --cluster must be used together/,
    );
    assert.match(
      await said("--namespace=a b", "--cluster=a"),
      /^"a b" is not a valid Kubernetes name$/,
    );
  }));

test.run();
