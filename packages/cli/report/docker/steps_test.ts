// The report of a cluster in containers, with a docker that tells of some it has in a file: those
// of the cluster and no others, how they ended, and no secret.

import { once } from "node:events";
import { existsSync } from "node:fs";
import { chmod, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../../program.ts";
import { MemoryTerminal } from "../../testing/memory_terminal.ts";
import { openReport } from "../content.ts";
import { MANIFEST, type Manifest } from "@odradek/operations/diagnosis/facts/manifest";

const test = suite("report of Docker");

const SECRET = "hunter2-of-the-test";

const DOCKER = `
const [verb, ...rest] = process.argv.slice(2);
const containers = JSON.parse(require("node:fs").readFileSync(process.env.FAKE, "utf8"));
if (verb === "ps") for (const { Id } of containers) console.log(Id);
else if (verb === "inspect") {
  console.log(JSON.stringify(containers.filter(({ Id }) => rest.includes(Id))));
} else if (verb === "logs") {
  console.log("2026-12-23T03:00:00.000000001Z first");
  console.log("2026-12-23T03:00:00.000000003Z third with token=${SECRET}");
  console.error("2026-12-23T03:00:00.000000002Z second");
} else process.exit(1);
`;

interface Some {
  readonly project: string;
  readonly service: string;
  readonly port: number;
  readonly file: string;
  readonly state?: object;
}

/** As Docker tells it, in part. */
function container({ project, service, port, file, state }: Some): object {
  const [started, ended] = ["2026-12-23T02:00:00.1Z", "2026-12-23T03:00:00.1Z"];
  return {
    Id: `${project}-${service}`,
    Name: `/${project}-${service}-1`,
    RestartCount: 0,
    Config: {
      Image: "odradek",
      Env: ["PATH=/bin", "KAFKA_NODE_ID=1", `KAFKA_SSL_KEY_PASSWORD=${SECRET} and more`],
      Entrypoint: null,
      Cmd: ["/etc/kafka/docker/run"],
      Labels: {
        "com.docker.compose.project": project,
        "com.docker.compose.service": service,
        "com.docker.compose.project.working_dir": "/",
        "com.docker.compose.project.config_files": file,
      },
    },
    State: {
      Status: "exited",
      Running: false,
      OOMKilled: true,
      ExitCode: 137,
      Error: "",
      StartedAt: started,
      FinishedAt: ended,
      ...state,
    },
    HostConfig: {
      Memory: 768 << 20,
      NetworkMode: `${project}_default`,
      PortBindings: { "9092/tcp": [{ HostIp: "127.0.0.1", HostPort: `${port}` }] },
    },
    NetworkSettings: { Ports: {} },
    Mounts: [],
  };
}

/** An address without a listener. */
async function silentPort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, "close");
  return port;
}

async function report(folder: string, port: number, ...flags: string[]) {
  const terminal = new MemoryTerminal();
  Object.assign(terminal.environment, { PATH: folder, FAKE: join(folder, "containers") });
  const server = `127.0.0.1:${port}`;
  const args = ["report", "--out-dir", folder, "--bootstrap-server", server, ...flags];
  const code = await run(args, terminal);
  assert.is(code, 0, terminal.remarks.join("\n"));
  const [, name = ""] = /^Report file (.*) created$/m.exec(terminal.output) ?? [];
  const path = join(folder, name);
  const { names, text } = await openReport(path);
  const manifest = JSON.parse((await text(MANIFEST)) ?? "") as Manifest;
  return {
    path,
    names,
    text,
    manifest,
    said: terminal.output,
    remarks: terminal.remarks.join("\n"),
  };
}

test("it tells how the containers of the cluster ended, and no secret", () =>
  inTemporaryDirectory(async (folder) => {
    const port = await silentPort();
    const [program, script] = [join(folder, "docker"), join(folder, "docker.cjs")];
    await writeFile(program, `#!/bin/sh\nexec "${process.execPath}" "${script}" "$@"\n`);
    await chmod(program, 0o755);
    await writeFile(script, DOCKER);
    const file = join(folder, "docker-compose.yml");
    await writeFile(
      file,
      `services:\n  db:\n    environment: { DB_PASS: ${SECRET}, A: b }\n    image: db\n`,
    );
    const containers = [
      container({ project: "kafka", service: "broker-1", port, file }),
      container({ project: "kafka", service: "broker-2", port: port + 1, file }),
      container({ project: "other", service: "web", port: port + 1, file: "/none.yml" }),
    ];
    await writeFile(join(folder, "containers"), JSON.stringify(containers));
    const { path, names, text, manifest, remarks } = await report(folder, port);
    assert.match(remarks, /^Querying Docker .*; --no-docker skips this$/m);
    assert.equal(names.filter((name) => name.startsWith("docker/")).sort(), [
      "docker/containers.json",
      "docker/docker-compose.yml",
      "docker/logs/kafka-broker-1-1.log",
      "docker/logs/kafka-broker-2-1.log",
    ]);
    assert.match((await text("docker/docker-compose.yml")) ?? "", "DB_PASS: <hidden>");
    const log = (await text("docker/logs/kafka-broker-1-1.log")) ?? "";
    assert.match(log, /^first\nsecond\nthird with token=<hidden>\n$/);
    for (const name of names) assert.not.match((await text(name)) ?? "", SECRET, name);
    assert.ok(manifest.files.some((one) => one.source === "docker" && one.error === null));
    const terminal = new MemoryTerminal();
    await run(["report", "show", path], terminal);
    assert.match(
      terminal.output,
      /^error: container kafka-broker-1-1: it has exited: it needed more memory than 768 MB;/m,
    );
    assert.match(
      terminal.output,
      /^ {2}raise its memory limit .* docker compose up --detach brok/m,
    );
  }));

test("who has no docker is told so in a line, and misses nothing", () =>
  inTemporaryDirectory(async (folder) => {
    const { manifest, said } = await report(folder, await silentPort());
    const told = manifest.files.filter(({ source }) => source === "docker");
    assert.equal(
      told.map(({ file, error, note }) => ({ file, error, note })),
      [{ file: "docker/", error: null, note: "docker is not in PATH" }],
    );
    assert.match(said, /^docker\n {4}containers: docker is not in PATH$/m);
  }));

test("--no-docker does not run docker, and the manifest says so", () =>
  inTemporaryDirectory(async (folder) => {
    const marker = join(folder, "called");
    await writeFile(join(folder, "docker"), `#!/bin/sh\n: > "${marker}"\n`, { mode: 0o755 });
    const { manifest, remarks } = await report(folder, await silentPort(), "--no-docker");
    assert.not.ok(existsSync(marker));
    assert.not.match(remarks, "Querying Docker");
    const { error, note } = manifest.files.find(({ source }) => source === "docker") ?? {};
    assert.equal({ error, note }, { error: null, note: "skipped because of --no-docker" });
  }));

test.run();
