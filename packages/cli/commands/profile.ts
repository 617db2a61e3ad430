// odradek profile: creates, lists, shows, selects and deletes named connection settings.

import { Fault } from "@odradek/base";
import { redactSetting } from "@odradek/metadata/configs/redaction/settings";
import { HIDDEN } from "@odradek/metadata/configs/security/redact";
import { type Command, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { readProperties } from "../flags/text_file.ts";
import { gatherProperty } from "../flags/values.ts";
import { printTable } from "../groups/table.ts";
import { createProfile, type CreateProfileFlags, DEFAULT_MECHANISM } from "../profiles/create.ts";
import { defaultProfileName, PROFILE_VARIABLE, SERVER_VARIABLE } from "../profiles/selection.ts";
import { ProfileStore } from "../profiles/store.ts";
import type { Terminal } from "../terminal.ts";

interface JsonFlag {
  readonly json?: boolean;
}

/** Client properties without secrets, which the table of broker keys does not have. */
const SHOWN =
  /^(bootstrap\.servers|client\.id|security\.protocol|sasl\.mechanism)$|\.(location|ms)$/;

export const profile: CliCommand = {
  name: "profile",
  examples: [
    "odradek profile create prod --bootstrap-server kafka:9093 --ca ca.pem --user alice",
    "odradek profile create test --bootstrap-server test:9093 --command-config admin.properties",
    "odradek profile use test",
  ],
  describe(program, terminal) {
    describeCreate(program.command("create"), terminal);
    program
      .command("list")
      .description("list the profiles")
      .option("--json", "output as JSON")
      .action((flags: JsonFlag) => list(flags, terminal));
    program
      .command("show <profile>")
      .description("show a profile's file and settings, without secrets")
      .option("--json", "output as JSON")
      .action((name: string, flags: JsonFlag) => show(name, flags, terminal));
    program
      .command("use [profile]")
      .description("set the default profile, for commands that give no address")
      .option("--none", "remove the default")
      .action((name: string | undefined, { none = false }) => use(name, none, terminal));
    program
      .command("delete <profile>")
      .description("delete a profile")
      .action(async (name: string) => {
        await new ProfileStore(terminal.environment).delete(name);
        terminal.print(`Deleted profile ${name}`);
      });
  },
};

function describeCreate(command: Command, terminal: Terminal): void {
  const mechanism = new Option("--mechanism <name>", `SASL mechanism, else ${DEFAULT_MECHANISM}`);
  const ask = new Option("--ask-password", "save no password; prompt for it at each use");
  command
    .description("save a profile")
    .argument("<name>", "the profile's name")
    .option("--bootstrap-server <host:port,…>", "bootstrap brokers")
    .option("--command-config <file>", "copy the client properties of this file")
    .option("--command-property <key=value>", "one client property", gatherProperty)
    .option("--tls", "use TLS")
    .option("--ca <file>", "use TLS, and trust the CA certificates of this PEM file")
    .option("--user <name>", "authenticate with SASL as this user")
    .addOption(mechanism.choices(["PLAIN", "SCRAM-SHA-256", DEFAULT_MECHANISM]))
    .option("--password-file <file>", "save the first line as the password (default: prompt)")
    .addOption(ask.conflicts("passwordFile"))
    .option("--schema-registry <url>", "the schema registry")
    .option("--registry-config <file>", "copy the registry's URL, credentials and CA path")
    .option("--replace", "replace all settings of an existing profile")
    .action((name: string, flags: CreateProfileFlags) => createProfile(name, flags, terminal));
}

async function list({ json }: JsonFlag, terminal: Terminal): Promise<void> {
  const store = new ProfileStore(terminal.environment);
  const defaultName = await defaultProfileName(terminal.environment);
  const describe = async (name: string) => {
    const entry = { name, isDefault: name === defaultName };
    try {
      const properties = await readProperties(await store.checkedPath(name));
      return { ...entry, servers: properties.get("bootstrap.servers") ?? null, error: null };
    } catch (error) {
      if (!(error instanceof Failure || error instanceof Fault)) throw error;
      return { ...entry, servers: null, error: error.message };
    }
  };
  const profiles = await Promise.all((await store.names()).map(describe));
  if (json === true) return terminal.print(JSON.stringify({ profiles }));
  if (profiles.length === 0) return terminal.remark("No profiles: see odradek profile --help");
  const columns = [
    { title: "PROFILE", width: 15 },
    { title: "DEFAULT", width: 8 },
    { title: "SERVERS", width: 0, isRagged: true },
  ];
  const rows = profiles.map((one) => [one.name, one.isDefault ? "yes" : "", one.servers ?? "-"]);
  printTable(terminal, columns, rows);
  for (const { error } of profiles) if (error !== null) terminal.remark(error, "warning");
}

async function show(name: string, { json }: JsonFlag, terminal: Terminal): Promise<void> {
  const file = await new ProfileStore(terminal.environment).checkedPath(name);
  const shown = Array.from(await readProperties(file), ([key, text]) => [key, masked(key, text)]);
  if (json === true) {
    return terminal.print(JSON.stringify({ name, file, properties: Object.fromEntries(shown) }));
  }
  terminal.print(`# ${file}`);
  for (const [key, text] of shown) terminal.print(`${key}=${text}`);
}

function masked(key: string, text: string): string {
  if (key === "schema.registry.url") return text.replace(/^(\w+:\/\/)?.*@/s, `$1${HIDDEN}@`);
  return SHOWN.test(key) ? text : redactSetting(key, text);
}

async function use(name: string | undefined, isNone: boolean, terminal: Terminal): Promise<void> {
  if (isNone === (name !== undefined)) throw new Failure("Specify either a profile or --none");
  await new ProfileStore(terminal.environment).setDefault(name);
  terminal.print(isNone ? "There is no default profile" : `The default profile is ${name}`);
  for (const variable of [PROFILE_VARIABLE, SERVER_VARIABLE]) {
    if (terminal.environment[variable] === undefined) continue;
    terminal.remark(`$${variable} is set, and overrides the default profile`, "warning");
  }
}
