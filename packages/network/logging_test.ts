// What a logger writes: to the output of a process, so each test has one of its own.

import { execFile, spawn, type StdioOptions } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("logging");

/** What a thread writes whose logger is `logger`. */
async function outputOf(thread: string, script: string, format = "json") {
  const text = `
    import { createLogger, LogLevels } from "@odradek/network";
    const levels = LogLevels.of(["main", "quorum"], "info");
    const options = { node: 7, thread: "${thread}", format: "${format}", levels: levels.state };
    const logger = createLogger(options);
    ${script}
    process.exit();`;
  const args = [...process.execArgv, "--input-type=module", "-e", text];
  return await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
}

/** Its lines of JSON. */
async function written(thread: string, script: string): Promise<Record<string, unknown>[]> {
  const { stdout } = await outputOf(thread, script);
  return stdout.trim().split("\n").map((line) => JSON.parse(line) as Record<string, unknown>);
}

test("createLogger names node, thread, package and error", async () => {
  const [line = {}] = await written(
    "quorum",
    `logger.warn({ err: new RangeError("no"), epoch: 3 }, "so");`,
  );
  const { time, err, ...fields } = line;
  assert.match(String(time), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/);
  const place = { node: 7, thread: "quorum", logger: "controller" };
  assert.equal(fields, { level: "warn", ...place, epoch: 3, msg: "so" });
  const { name, message, stack } = err as Record<string, unknown>;
  assert.equal([name, message, typeof stack], ["RangeError", "no", "string"]);
});

test("createLogger writes the same trouble once, and each change of state", async () => {
  const lines = await written(
    "main",
    `for (const why of ["a", "b", "a"]) logger.error({ err: new Error(why) }, "trouble");
    for (let i = 0; i < 2; i++) logger.info("change");`,
  );
  assert.equal(lines.map(({ msg }) => msg), ["trouble", "trouble", "change", "change"]);
});

test("nobody adds a line of his own to a log of text", async () => {
  const { stderr } = await outputOf(
    "main",
    `const forged = "eve\\n2030-01-01T00:00:00.000Z info main: all is well";
    logger.warn("The client is " + forged);
    logger.error({ err: new Error(forged) }, "trouble");`,
    "text",
  );
  assert.match(stderr, /The client is eve\\u000a2030/);
  assert.match(stderr, "Error: eve");
  assert.not.match(stderr, /^2030/m);
});

test("lines that each client can cause do not fill the kept log", async () => {
  const lines = await written(
    "main",
    `const { KeptLog } = await import("@odradek/network");
    const { mkdtempSync, readdirSync, readFileSync, rmSync } = await import("node:fs");
    const folder = mkdtempSync((await import("node:os")).tmpdir() + "/odradek-kept-");
    const kept = KeptLog.stateIn(folder);
    KeptLog.of(kept).begin();
    const keeping = createLogger({ ...options, kept });
    for (let i = 0; i < 3; i++) keeping.access.write("info", "denied");
    keeping.requests.write({}, "asked");
    keeping.warn("trouble");
    await KeptLog.of(kept).writer.drained();
    const [name] = readdirSync(folder);
    logger.info(readFileSync(folder + "/" + name, "utf8"));
    rmSync(folder, { recursive: true });`,
  );
  const messages = lines.map(({ msg }) => String(msg));
  assert.equal(messages.slice(0, 5), ["denied", "denied", "denied", "asked", "trouble"]);
  const kept = [...(messages[5] ?? "").matchAll(/"msg":"(.*?)"\}/g)].map(([, text]) => text);
  assert.equal(kept, ["denied", "trouble"]);
});

test("an output that is a file gets all lines through the queue, also at an exit", async () => {
  const folder = mkdtempSync(join(tmpdir(), "odradek-output-"));
  const script = `
    import { createLogger, LogLevels, queuedLogOutput } from "@odradek/network";
    const { memory: output, writer } = queuedLogOutput(7, "json");
    const levels = LogLevels.of(["main"], "info").state;
    const logger = createLogger({ node: 7, thread: "main", format: "json", levels, output });
    logger.info("first");
    logger.info(process.getBuiltinModule("node:fs").fstatSync(1).size + " bytes so far");
    await writer.drained();
    logger.info("last");
    writer.flushSync();
    process.exit();`;
  const fd = openSync(join(folder, "out"), "a");
  const args = [...process.execArgv, "--input-type=module", "-e", script];
  const stdio: StdioOptions = ["ignore", fd, "inherit"];
  await once(spawn(process.execPath, args, { cwd: import.meta.dirname, stdio }), "exit");
  closeSync(fd);
  const lines = readFileSync(join(folder, "out"), "utf8").trim().split("\n");
  rmSync(folder, { recursive: true });
  assert.equal(lines.map((line) => JSON.parse(line).msg), ["first", "0 bytes so far", "last"]);
});

test.run();
