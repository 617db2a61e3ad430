// odradek configs: shows and alters what is set for topics, brokers, their loggers, groups, users,
// clients, addresses and subscriptions of client metrics (kafka-configs).

import { Admin, BrokerRefused } from "@odradek/client";
import { checkBrokerName } from "@odradek/operations/assessment/broker_name";
import type { OverrideOptions } from "@odradek/operations/assessment/change";
import type { Command } from "commander";
import type { CliCommand } from "../command.ts";
import { alter } from "../configs/alter.ts";
import { parseAdditions, parseDeletions } from "../configs/changes.ts";
import { describeClients } from "../configs/describe_clients.ts";
import { describeResources } from "../configs/describe.ts";
import {
  type EntityFlag,
  type EntityType,
  ENTITY_TYPES,
  readEntities,
  RESOURCES,
} from "../configs/entity.ts";
import type { ConfigsContext } from "../configs/flags.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { readProperties } from "../flags/text_file.ts";
import { configValue } from "../flags/units.ts";
import type { NamesFlag } from "../grammar/names.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
import { ALLOW_DATA_LOSS, ALLOW_LOCKOUT } from "../operations/assessed.ts";
import type { Terminal } from "../terminal.ts";

interface ConfigsFlags extends OverrideOptions, NamesFlag {
  readonly describe?: boolean;
  readonly alter?: boolean;
  readonly all?: boolean;
  readonly addConfig?: string;
  readonly addConfigFile?: string;
  readonly deleteConfig?: string;
  readonly json?: boolean;
}

/** Flags that stand for a type and a name. */
const SHORT: Readonly<Record<string, EntityType>> = {
  topic: "topics",
  client: "clients",
  user: "users",
  broker: "brokers",
  "broker-logger": "broker-loggers",
  ip: "ips",
  "client-metrics": "client-metrics",
  group: "groups",
};
/** Those of which there is a default. */
const WITH_DEFAULT = ["client", "user", "broker", "ip"] as const;

const SCRAM_HELP = `
SCRAM credentials: odradek configs alter --user NAME 'SCRAM-SHA-512=[password-file=FILE]'
  password=TEXT   the password itself, instead of a file
  iterations=N    the iteration count
  verbatim=true   accept a password that resembles a placeholder, or has whitespace around it`;

const VERBS: Verbs = {
  describe: { help: "show dynamic configs; with --all, every config", flags: ["--all"] },
  alter: {
    help: "add, change or delete configs, quotas and SCRAM credentials",
    names: {
      usage: "[key=value...]",
      help: "configs to add or change, such as retention.ms=7d",
      flag: "--add-config",
      isApart: true,
      alternatives: ["--add-config-file"],
    },
    flags: ["--add-config-file", "--delete-config", "--allow-lockout", "--allow-data-loss"],
  },
};

export const configs: CliCommand = {
  name: "configs",
  examples: [
    "odradek configs describe --topic orders",
    "odradek configs alter --topic orders retention.ms=7d retention.bytes=10GiB",
    "odradek configs alter --topic orders --delete-config retention.ms",
  ],
  describe(program, terminal) {
    addConnectionFlags(program, { withController: true });
    program
      .option("--all", "include static and default values")
      .option("--entity-type <type>", `one of ${ENTITY_TYPES.join(", ")}; or users and clients`)
      .option("--entity-name <name>", "the name or id of the entity")
      .option("--entity-default", "the default for all brokers, users, clients or ips")
      .option("--add-config <k=v,k=[v,v]>", "configs to add; put [] around values with commas")
      .option("--add-config-file <file>", "properties file with configs to add")
      .option("--delete-config <k,k>", "configs to delete")
      .option(...ALLOW_LOCKOUT)
      .option(...ALLOW_DATA_LOSS)
      .option("--json", "output as JSON");
    const flags = entityFlags(program);
    addVerbs(program, VERBS, (given: ConfigsFlags) => run(given, flags, terminal));
    const altering = program.commands.filter((verb) => verb.name() === "alter");
    for (const command of [program, ...altering]) command.addHelpText("after", SCRAM_HELP);
  },
};

/** In their order on the command line, which says what belongs together. */
function entityFlags(program: Command): EntityFlag[] {
  const flags: EntityFlag[] = [];
  program.on("option:entity-type", (text: string) => void flags.push({ flag: "type", text }));
  program.on("option:entity-name", (text: string) => void flags.push({ flag: "name", text }));
  program.on("option:entity-default", () => void flags.push({ flag: "default" }));
  for (const [word, type] of Object.entries(SHORT)) {
    program.option(`--${word} <name>`, `same as --entity-type ${type} --entity-name <name>`);
    program.on(`option:${word}`, (name: string) => {
      flags.push({ flag: "entity", entity: { type, name } });
    });
  }
  for (const word of WITH_DEFAULT) {
    const type = SHORT[word] ?? "brokers";
    program.option(`--${word}-defaults`, `same as --entity-type ${type} --entity-default`);
    program.on(`option:${word}-defaults`, () => {
      flags.push({ flag: "entity", entity: { type, name: null } });
    });
  }
  return flags;
}

async function run(
  flags: ConfigsFlags,
  entityFlags: readonly EntityFlag[],
  terminal: Terminal,
): Promise<void> {
  if ((flags.describe === true) === (flags.alter === true)) {
    throw new Failure("Command must include exactly one action: --describe, --alter");
  }
  const entities = readEntities(entityFlags);
  for (const { type, name } of entities) {
    const resource = RESOURCES[type];
    if (resource !== undefined) checkBrokerName({ type: resource, name: name ?? "" });
  }
  const changes = flags.alter === true ? await changesOf(flags) : undefined;
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const { ofControllers } = cluster.settings;
  const context = { cluster, admin: new Admin(cluster), terminal, entities, flags, ofControllers };
  try {
    if (changes === undefined) await describe(context);
    else await alter(context, changes);
  } catch (error) {
    if (ofControllers && error instanceof BrokerRefused && UNTOLD.has(error.error)) {
      throw new Failure(`${error.message}: connect to a broker with --bootstrap-server`);
    }
    throw error;
  }
}

/** What controllers answer to what only brokers know. */
const UNTOLD: ReadonlySet<string> = new Set(["UNSUPPORTED_VERSION", "UNSUPPORTED_ENDPOINT_TYPE"]);

async function describe(context: ConfigsContext): Promise<void> {
  const resource = RESOURCES[context.entities[0]?.type ?? "topics"];
  if (resource === undefined) await describeClients(context);
  else await describeResources(context, resource);
}

async function changesOf({ names, addConfig, addConfigFile, deleteConfig }: ConfigsFlags) {
  if (addConfig !== undefined && addConfigFile !== undefined) {
    throw new Failure("Only one of --add-config or --add-config-file must be specified.");
  }
  const given = addConfigFile === undefined
    ? parseAdditions(names ?? addConfig ?? "")
    : await readProperties(addConfigFile);
  const additions = new Map(Array.from(given, ([key, text]) => [key, configValue(key, text)]));
  const deletions = parseDeletions(deleteConfig ?? "");
  if (additions.size === 0 && deletions.length === 0) {
    const flags = "--add-config, --add-config-file or --delete-config";
    throw new Failure(`At least one of ${flags} must be specified with --alter`);
  }
  return { additions, deletions };
}
