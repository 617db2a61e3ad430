// Runs the reference's scenarios, and ours, against a node started for the run and against Apache
// Kafka, and judges the differences: only cases that mean to differ may, and they must.
// What controllers answer is compared as well, unless some scenarios are named.

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startProcess, TEST_REACTORS } from "../harness/processes.ts";
import { PEER_SCRIPTS, scriptsFor } from "../kafka/launcher.ts";
import { compareControllers } from "./controllers.ts";
import { controllerOf, startKafka } from "./kafka_beside.ts";
import { record } from "./replay/recordings.ts";
import { DIFFERENT, SCENARIOS, SECURED, TRANSACTIONS } from "./scenarios.ts";
import { startSecuredPair } from "./secured_pair.ts";
import { SHARE_SCENARIOS, shareSetsOf } from "./share_scenarios.ts";
import { setTransactionVersion, TRANSACTION_VERSION_MAX } from "./transaction_version.ts";

/** Security features that are not built: a node refuses to start with them. */
const SECURITY = /^(authorizer\.class\.name|super\.users|allow\.everyone\.if\.no\.acl\.found)=/;

/** What the Kafka beside it is always started with, and tells among the sources of a value. */
const OF_KAFKA = ["min.insync.replicas=1"];

interface Run {
  readonly code: number | null;
  readonly output: string;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      peers: { type: "string", default: PEER_SCRIPTS },
      reactors: { type: "string", default: TEST_REACTORS },
      record: { type: "boolean", default: false },
      secure: { type: "boolean", default: false },
      theirs: { type: "string" },
    },
  });
  const named = positionals.flatMap((name) => name === "share" ? SHARE_SCENARIOS : [name]);
  if (values.record) return await recordShare(values, named.length > 0 ? named : SHARE_SCENARIOS);
  const compare = join(values.peers, "compare");
  if (!existsSync(compare)) {
    console.error(`Needs the scenario runner ${compare}: pass its folder with --peers`);
    return 1;
  }
  if (values.secure) return await compareSecured(values.peers, positionals);
  const names = named.length > 0 ? named : [...SCENARIOS, ...SHARE_SCENARIOS];
  const general = names.filter((name) => !SHARE_SCENARIOS.includes(name));
  const problems = general.length > 0 ? await compareGeneral(values, general) : [];
  for (const set of shareSetsOf(names)) {
    await using pair = await startPair(values, set.settings);
    problems.push(...await compareScenarios(values.peers, pair, set.names));
  }
  return report(names, problems);
}

interface Options {
  readonly peers: string;
  readonly reactors: string;
  /** The address of a running Kafka. Default: one is started. */
  readonly theirs?: string | undefined;
}

async function compareGeneral(options: Options, names: readonly string[]): Promise<Problem[]> {
  const { peers } = options;
  const settings = (await run(join(peers, "compare"), ["--settings"], false)).output.split("\n")
    .filter((line) => line.includes("="));
  await using pair = await startPair(options, settings);
  // Controllers are compared first, before the scenarios change the metadata.
  const differences = SCENARIOS.every((name) => names.includes(name))
    ? await compareControllers(controllerOf(pair.ours), controllerOf(pair.theirs))
    : [];
  const problems = await compareScenarios(peers, pair, names);
  const transactional = names.filter((name) => TRANSACTIONS.includes(name));
  if (transactional.length > 0) {
    problems.push(...await compareOlderLevels(peers, pair, transactional));
  }
  return [...problems, ...differences.map((text) => ({ scenario: "controllers", text }))];
}

async function startPair(
  options: Options,
  settings: readonly string[],
): Promise<Addresses & AsyncDisposable> {
  await using stack = new AsyncDisposableStack();
  const theirs = options.theirs ??
    stack.use(await startKafka(scriptsFor(options.peers), { settings })).address;
  const dataDir = stack.adopt(await temporaryFolder("compare"), removeFolder);
  const own = settings.filter((line) => !SECURITY.test(line));
  const node = await startProcess({
    port: await freePort(),
    dataDir,
    overrides: [...own, ...OF_KAFKA, `odradek.reactors=${options.reactors}`],
  });
  stack.defer(async () => void await node.stop());
  return Object.assign(stack.move(), { ours: node.address, theirs });
}

/** Rewrites the recordings that `replay/share_test.ts` compares with. */
async function recordShare(options: Options, names: readonly string[]): Promise<number> {
  const problems: Problem[] = names.filter((name) => !SHARE_SCENARIOS.includes(name))
    .map((scenario) => ({ scenario, text: "only the scenarios in share/ can be recorded" }));
  for (const { settings, names: some } of shareSetsOf(names)) {
    await using kafka = options.theirs === undefined
      ? await startKafka(scriptsFor(options.peers), { settings })
      : undefined;
    await Promise.all(some.map((scenario) =>
      record(scenario, options.theirs ?? kafka?.address ?? "")
        .catch((error: unknown) => problems.push({ scenario, text: reason(error) }))
    ));
  }
  return report(names, problems);
}

/** The scenarios with logins, ACLs, tokens and quotas. */
async function compareSecured(peers: string, names: readonly string[]): Promise<number> {
  await using pair = await startSecuredPair(peers);
  const all = names.length > 0 ? names.map((name) => `security/${name}`) : SECURED;
  return report(all, await compareScenarios(peers, pair, all));
}

interface Addresses {
  readonly ours: string;
  readonly theirs: string;
  /** Further flags. */
  readonly flags?: readonly string[];
}

async function compareScenarios(
  peers: string,
  { ours, theirs, flags = [] }: Addresses,
  names: readonly string[],
): Promise<Problem[]> {
  const compareAll = async (some: readonly string[]): Promise<Problem[]> => {
    const files = some.map((name) => fileOf(name, peers));
    const args = ["--ours", ours, "--theirs", theirs, ...flags, ...files];
    return problemsOf((await run(join(peers, "compare"), args, true)).output, some);
  };
  // On a busy machine one of the two may show a change later than a scenario waits.
  const again = new Set((await compareAll(names)).map(({ scenario }) => scenario));
  return again.size === 0 ? [] : await compareAll([...again]);
}

/** With the levels of `transaction.version` at which clients speak the older protocol. */
async function compareOlderLevels(
  peers: string,
  addresses: Addresses,
  names: readonly string[],
): Promise<Problem[]> {
  const problems: Problem[] = [];
  const both = [addresses.ours, addresses.theirs];
  try {
    for (let level = TRANSACTION_VERSION_MAX - 1; level >= 0; level--) {
      console.log(`transaction.version=${level}`);
      for (const address of both) await setTransactionVersion(address, level, "safe downgrade");
      problems.push(
        ...(await compareScenarios(peers, addresses, names)).map(({ scenario, text }) => ({
          scenario: `${scenario}, transaction.version=${level}`,
          text,
        })),
      );
    }
  } finally {
    for (const address of both) {
      await setTransactionVersion(address, TRANSACTION_VERSION_MAX, "upgrade");
    }
  }
  return problems;
}

/** The reference's, or one of ours. */
function fileOf(name: string, peers: string): string {
  const own = fileURLToPath(new URL(`scenarios/${name}.scn`, import.meta.url));
  return existsSync(own) ? own : join(peers, "scenarios", `${name}.scn`);
}

function run(command: string, args: readonly string[], isShown: boolean): Promise<Run> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ["ignore", "pipe", "inherit"] });
    let output = "";
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString();
      if (isShown) process.stdout.write(chunk);
    });
    child.once("error", reject);
    child.once("close", (code) => resolve({ code, output }));
  });
}

/** One scenario as it was printed: its line, then one line for each step that differs. */
interface Printed {
  readonly scenario: string;
  readonly failed: number;
  readonly steps: readonly string[];
}

/** A step whose only differences are in fields that hold free text, like error messages. */
const OTHER_WORDING =
  /^ {3}(\S[^:\n]*): .*\n(?: {6}\S+\.(?:statusDetail|acknowledgeErrorMessage): .*\n)+(?! {6})/gm;

export function parse(output: string): Printed[] {
  const printed: (Printed & { readonly steps: string[] })[] = [];
  const reworded = new Map<Printed | undefined, Set<string>>();
  for (const line of output.replaceAll(OTHER_WORDING, "reworded $1\n").split("\n")) {
    if (line.startsWith("reworded ")) {
      const titles = reworded.get(printed.at(-1)) ?? new Set();
      reworded.set(printed.at(-1), titles.add(line.slice("reworded ".length)));
    }
    const head = /^(?:FAIL|ok {2}) (\S+)\.scn: (\d+) of (\d+) cases/.exec(line);
    if (head !== null) {
      const [, scenario = "", good, all] = head;
      printed.push({ scenario, failed: Number(all) - Number(good), steps: [] });
    } else if (/^ {3}\S/.test(line)) printed.at(-1)?.steps.push(line.trim());
  }
  return printed.map((one) => {
    const passed = [...reworded.get(one) ?? []]
      .filter((title) => !one.steps.some((step) => step.startsWith(`${title}: `)));
    return { ...one, failed: one.failed - passed.length };
  });
}

interface Problem {
  readonly scenario: string;
  readonly text: string;
}

function problemsOf(output: string, names: readonly string[]): Problem[] {
  const printed = parse(output);
  return names.flatMap((scenario) => {
    const one = printed.find((other) => other.scenario === basename(scenario));
    const texts = one === undefined ? ["did not run"] : textsOf({ ...one, scenario });
    return texts.map((text) => ({ scenario, text }));
  });
}

function textsOf({ scenario, steps, failed }: Printed): string[] {
  const different = DIFFERENT.filter((known) => known.scenario === scenario);
  const isOf = (step: string, title: string): boolean => step.startsWith(`${title}: `);
  const tooMany = `${failed} cases failed, ${different.length} are listed as different`;
  return [
    ...steps.filter((step) => !different.some((known) => isOf(step, known.case))),
    ...different.filter((known) => !steps.some((step) => isOf(step, known.case)))
      .map((known) => `"${known.case}" is listed as different, and passes`),
    ...failed > different.length ? [tooMany] : [],
  ];
}

function report(names: readonly string[], problems: readonly Problem[]): number {
  for (const { scenario, text } of problems) console.log(`unexpected: ${scenario}: ${text}`);
  console.log(
    `${names.length} scenarios, ${DIFFERENT.length} cases meant to differ, ` +
      `${problems.length} problems`,
  );
  return problems.length === 0 ? 0 : 1;
}

if (import.meta.main) process.exit(await main());
