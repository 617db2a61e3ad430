// Packs @odradek/client as it would be published, installs it in empty projects, with its native
// libraries and without, and runs its integration tests there on each runtime of JavaScript.
// On Node.js it also loads the client with `require`, under Jest and from esbuild bundles.

import { spawn } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { build as bundle } from "esbuild";
import { build } from "../../../scripts/packaging/build.ts";
import { count } from "../../../scripts/tests/outcome.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { softwareOf } from "../../harness/software.ts";
import { startTestedBroker } from "../../integration/client/start_broker.ts";
import { environmentOf, type TestedBrokers } from "../../integration/client/tested_brokers.ts";
import { installProject, pack } from "../packed.ts";
import { runCommand } from "../../harness/run_command.ts";
import { JEST_PACKAGES, type Loader, writeLoaders } from "./loaders.ts";
import { installRuntime, type Runtime, RUNTIMES } from "./runtimes.ts";

const SUITES = fileURLToPath(new URL("../../integration/client/suites.ts", import.meta.url));
const PROJECTS = [
  { name: "", flags: [] },
  { name: ", without native libraries", flags: ["--omit=optional"] },
] as const;
const SUITES_MS_MAX = 300_000;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      of: { type: "string" },
      plain: { type: "boolean" },
      "no-build": { type: "boolean", default: false },
    },
  });
  const wanted = RUNTIMES.filter(
    ({ name }) =>
      positionals.length === 0 ||
      positionals.some((part) => name.toLowerCase().includes(part.toLowerCase())),
  );
  if (!values["no-build"]) await build();
  const folder = await temporaryFolder("runtimes");
  let failed = 0;
  try {
    const tarballs = await pack(["client"], folder);
    await using broker = await startTestedBroker(softwareOf(values.of));
    for (const [i, { name, flags }] of PROJECTS.entries()) {
      if (values.plain && i === 0) continue;
      const project = join(folder, `project-${i}`);
      await installProject(project, [...tarballs, ...(i === 0 ? JEST_PACKAGES : [])], flags);
      await writeSuites(join(project, "suites.mjs"));
      // Jest itself needs an optional native package. The bundles cover the plain codecs.
      const loaders = i === 0 ? await writeLoaders(project) : [];
      for (const runtime of wanted) {
        if (!(await tryOne(runtime, { name, project, broker, loaders }))) failed++;
      }
    }
  } finally {
    await removeFolder(folder);
  }
  return failed === 0 && wanted.length > 0 ? 0 : 1;
}

/** Bundles the suites into one file, without the client. */
async function writeSuites(path: string): Promise<void> {
  await bundle({
    entryPoints: [SUITES],
    outfile: path,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    external: ["@odradek/*"],
    logLevel: "warning",
  });
}

interface Trial {
  readonly name: string;
  readonly project: string;
  readonly broker: TestedBrokers;
  readonly loaders: readonly Loader[];
}

/** Whether nothing went wrong. A runtime that is not to be had is told, and no failure. */
async function tryOne(runtime: Runtime, trial: Trial): Promise<boolean> {
  const { name, loaders } = trial;
  let executable: string;
  try {
    executable = await installRuntime(runtime);
  } catch (error) {
    console.log(`FAIL ${runtime.name}: cannot install ${runtime.from}: ${reason(error)}`);
    return false;
  }
  const version = (await runCommand(executable, ["--version"])).trim().split("\n")[0];
  const beganMs = performance.now();
  const { code, output } = await runProgram([executable, ...runtime.flags, "suites.mjs"], trial);
  const { passed, failed } = count(SUITES, output, code);
  const seconds = ((performance.now() - beganMs) / 1000).toFixed(0);
  const verdict = failed === 0 ? "ok  " : "FAIL";
  const title = `${runtime.name} (${version})${name}`;
  console.log(`${verdict} ${title}: ${passed} passed, ${failed} failed (${seconds} s)`);
  if (failed > 0) console.log(output.trimEnd().replaceAll(/^/gm, "     "));
  let isOk = failed === 0;
  for (const loader of runtime.name.startsWith("Node") ? loaders : []) {
    const ended = await runProgram([executable, ...loader.args], trial);
    console.log(`${ended.code === 0 ? "ok  " : "FAIL"} ${title}: ${loader.name}`);
    if (ended.code !== 0) console.log(ended.output.trimEnd().replaceAll(/^/gm, "     "));
    isOk &&= ended.code === 0;
  }
  return isOk;
}

/** The process has to end by itself: a client that is closed leaves nothing open. */
function runProgram(
  [command = "", ...args]: readonly string[],
  { project, broker }: Pick<Trial, "project" | "broker">,
): Promise<{ readonly code: number | null; readonly output: string }> {
  const env = { ...process.env, ...environmentOf(broker) };
  const child = spawn(command, args, { cwd: project, env });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  }
  const timer = setTimeout(() => {
    output += `\nstopped after ${SUITES_MS_MAX / 1000} s`;
    child.kill("SIGKILL");
  }, SUITES_MS_MAX);
  return new Promise((resolve) => {
    child.once("close", (code) => {
      clearTimeout(timer);
      resolve({ code, output });
    });
  });
}

process.exit(await main());
