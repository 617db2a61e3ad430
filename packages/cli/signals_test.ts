// Signals to what runs until it is told to stop, as processes hear them.

import { type ChildProcess, spawn, type SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("signals");

/** Machines that do much else are slow. */
const MS_MAX = 60_000;
const FIRST = `await import("${new URL("first_process.ts", import.meta.url)}");`;
const TOLD = `
  const { toldToStop } = await import("${new URL("signals.ts", import.meta.url)}");
  void toldToStop(() => console.log("at once")).then((signal) => console.log(signal));
  setInterval(() => undefined, 1000);
  console.log("here");`;

class Program {
  readonly child: ChildProcess;
  output = "";

  constructor(options: SpawnOptions = {}) {
    const args = ["--input-type=module", "--eval", FIRST + TOLD];
    const stdio: SpawnOptions["stdio"] = ["ignore", "pipe", "inherit"];
    this.child = spawn(process.execPath, args, { stdio, ...options });
    this.child.stdout?.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
  }

  async says(text: string): Promise<void> {
    while (!this.output.includes(text)) await once(this.child.stdout ?? this.child, "data");
  }
}

test("toldToStop takes a signal that is heard twice for one, a later one for haste", async () => {
  const program = new Program();
  await program.says("here");
  program.child.kill("SIGHUP");
  await program.says("SIGHUP");
  const toldMs = performance.now();
  let isOver = false;
  const ended = once(program.child, "exit").finally(() => (isOver = true));
  while (!isOver && performance.now() < toldMs + MS_MAX) {
    program.child.kill("SIGTERM");
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  assert.equal(await ended, [143, null]);
  assert.ok(performance.now() - toldMs > 900, "echoes were passed over");
  assert.is(program.output, "here\nSIGHUP\nat once\n");
});

const WAYS: readonly (readonly [string, () => SpawnOptions])[] = [
  ["the launcher has seen it", () => ({ env: { ...process.env, ODRADEK_NOHUP: "1" } })],
  // As nohup leaves it where a terminal was.
  ["its input tells", () => ({ stdio: [openSync("/dev/null", "w"), "pipe", "inherit"] })],
];

for (const [how, options] of WAYS) {
  const onLinux = requiring(test, process.platform === "linux", "Linux");
  onLinux(`what nohup has started outlives its terminal: ${how}`, async () => {
    const program = new Program(options());
    await program.says("here");
    program.child.kill("SIGHUP");
    program.child.kill("SIGTERM");
    await program.says("SIG");
    program.child.kill("SIGKILL");
    assert.is(program.output, "here\nSIGTERM\n");
  });
}

test.run();
