// Builds and installs the package, and uses it on this machine or on emulated ones.

import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { install } from "./installation.ts";
import { arm64, musl, native } from "./machines.ts";
import { npm, pack } from "./npm.ts";
import { checkTools } from "./tools_check.ts";
import { checkUnderWine } from "./wine.ts";

const MACHINES = { native, arm64, musl };
const EMULATED = ["arm64", "musl", "wine"];

const { values, positionals } = parseArgs({
  options: { package: { type: "string" }, keep: { type: "boolean" } },
  allowPositionals: true,
});
const names = positionals.length > 0 ? positionals : EMULATED;
for (const problem of names.flatMap((name) => obstacle(name) ?? [])) {
  console.error(problem);
  process.exit(2);
}
const top = await temporaryFolder("platforms");
let tarball: Promise<string> | undefined;

function obstacle(name: string): string | undefined {
  if (name === "native") return undefined;
  if (!EMULATED.includes(name))
    return `Invalid platform "${name}": expected native, arm64, musl or wine`;
  if (process.platform !== "linux" || process.arch !== "x64") return `${name} needs Linux on x64`;
  return name === "arm64" || process.getuid?.() === 0
    ? undefined
    : `${name} needs root, for chroot`;
}

async function buildPackage(): Promise<string> {
  if (values.package !== undefined) return resolve(values.package);
  await npm(["run", "build"], root);
  console.log(`ok   npm run build on ${process.platform}`);
  return await pack(root, top);
}

async function check(name: string): Promise<void> {
  if (name === "wine") return await checkUnderWine(join(top, name));
  const folders = { app: join(top, name, "my app"), runtime: join(top, name, "runtime") };
  for (const folder of Object.values(folders)) await mkdir(folder, { recursive: true });
  const machine = await MACHINES[name as keyof typeof MACHINES](folders);
  tarball ??= buildPackage();
  const installation = await install(await tarball, machine, folders.app);
  if (process.platform !== "win32") await (await import("./node_check.ts")).checkNode(installation);
  await checkTools(installation);
}

const verdicts = new Verdicts();
for (const name of names) {
  console.log(`Testing ${name}`);
  const beganMs = performance.now();
  const failure = await check(name).catch((error: unknown) => error);
  if (failure !== undefined) console.error(failure);
  const seconds = Math.round((performance.now() - beganMs) / 1000);
  verdicts.add(name, failure === undefined, `${seconds} s`);
}
if (values.keep) console.log(`The files are in ${top}`);
else await removeFolder(top);
process.exit(verdicts.end());
