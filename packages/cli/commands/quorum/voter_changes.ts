// odradek quorum add-controller, remove-controller: who votes on the metadata (KIP-853;
// kafka-metadata-quorum). What is to be added is told by the properties file of that controller.

import { join } from "node:path";
import { isUuid, reason, type Uuid } from "@odradek/base";
import type { Cluster, VoterEndpoint } from "@odradek/client";
import { parseNamedAddress } from "@odradek/metadata/configs/mod";
import { checkVoterRemoval } from "@odradek/operations/health/voter_removal";
import type { Command } from "commander";
import { Failure } from "../../failure.ts";
import { connection } from "../../flags/connection.ts";
import { readNodeProperties } from "../../flags/references.ts";
import { readProperties } from "../../flags/text_file.ts";
import type { Terminal } from "../../terminal.ts";

type Properties = ReadonlyMap<string, string>;

interface AddFlags {
  readonly commandConfig?: string;
  readonly dryRun?: boolean;
}

interface RemoveFlags {
  readonly controllerId: string;
  readonly controllerDirectoryId: string;
  readonly force?: boolean;
  readonly unregister?: boolean;
  readonly dryRun?: boolean;
}

const IS_IT = "Is this a valid controller configuration file?";
const ASSUMED_HOST = "localhost";

export function describeAddController(command: Command, terminal: Terminal): void {
  command
    .option("--dry-run", "show what would be added")
    .action((_, own: Command) => add(own.optsWithGlobals(), terminal));
}

export function describeRemoveController(command: Command, terminal: Terminal): void {
  command
    .requiredOption("-i, --controller-id <id>", "the controller id")
    .requiredOption("-d, --controller-directory-id <id>", "the directory id of its metadata log")
    .option("--force", "remove it even if the quorum would be lost")
    .option("--unregister", "also remove its registration")
    .option("--dry-run", "show what would be removed")
    .action((_, own: Command) => remove(own.optsWithGlobals(), terminal));
}

async function add(flags: AddFlags, terminal: Terminal): Promise<void> {
  const { commandConfig, dryRun } = flags;
  if (commandConfig === undefined) {
    throw new Failure(
      "--command-config is required: specify the properties file of the controller to add",
    );
  }
  const properties = await readNodeProperties(commandConfig, terminal.environment);
  const id = controllerIdOf(properties);
  const directoryId = await directoryIdOf(metadataDirectoryOf(properties));
  const endpoints = endpointsOf(properties);
  if (dryRun !== true) {
    await changed(flags, terminal, ({ admin }) => admin.addVoter({ id, directoryId, endpoints }));
  }
  const where = endpoints.map(({ name, host, port }) => {
    return `${name}://${host.includes(":") ? `[${host}]` : host}:${port}`;
  });
  const done = dryRun === true ? "DRY RUN of adding" : "Added";
  const what = `controller ${id} with directory id ${directoryId}`;
  terminal.print(`${done} ${what} and endpoints: ${where.join(", ")}`);
}

async function remove(flags: RemoveFlags, terminal: Terminal): Promise<void> {
  const { controllerId, controllerDirectoryId: directoryId, dryRun } = flags;
  const id = Number(controllerId);
  if (!Number.isInteger(id)) {
    throw new Failure(`--controller-id must be an integer, not "${controllerId}"`);
  }
  if (id < 0) throw new Failure(`Invalid negative --controller-id: ${id}`);
  if (!isUuid(directoryId)) {
    throw new Failure(
      `Failed to parse --controller-directory-id: "${directoryId}" is not a valid UUID`,
    );
  }
  if (dryRun !== true) {
    await changed(flags, terminal, async (cluster) => {
      const obstacle = flags.force ? undefined : await checkVoterRemoval(cluster, id);
      if (obstacle !== undefined) {
        throw new Failure(`${obstacle}. Start or remove those voters first, or use --force`);
      }
      await cluster.admin.removeVoter({ id, directoryId });
    });
  }
  const done = dryRun === true ? "DRY RUN of removing" : "Removed";
  terminal.print(`${done}  KRaft controller ${id} with directory id ${directoryId}`);
  if (flags.unregister !== true) return;
  if (dryRun === true) return terminal.print(`DRY RUN of unregistering KRaft controller ${id}`);
  await changed(flags, terminal, ({ admin }) => admin.unregisterController(id)).catch((error) => {
    const remedy = `To retry, run odradek cluster unregister-controller ${id}`;
    throw new Failure(`Cannot unregister controller ${id}: ${reason(error)}. ${remedy}`);
  });
  terminal.print(`Unregistered KRaft controller ${id}`);
}

async function changed(
  flags: object,
  terminal: Terminal,
  change: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  await change(cluster);
}

function controllerIdOf(properties: Properties): number {
  const text = properties.get("node.id");
  if (text === undefined) throw new Failure(`node.id not found in configuration file. ${IS_IT}`);
  const id = Number(text);
  if (!Number.isInteger(id)) throw new Failure(`node.id="${text}" is not a number. ${IS_IT}`);
  if (id < 0) throw new Failure(`node.id was negative in configuration file. ${IS_IT}`);
  if (properties.get("process.roles")?.includes("controller") !== true) {
    throw new Failure(`process.roles did not contain 'controller' in configuration file. ${IS_IT}`);
  }
  return id;
}

function metadataDirectoryOf(properties: Properties): string {
  const first = properties.get("log.dirs")?.trim().split(",")[0];
  const directory = properties.get("metadata.log.dir") ?? first;
  if (directory === undefined) {
    throw new Failure(`Neither metadata.log.dir nor log.dirs were found. ${IS_IT}`);
  }
  return directory;
}

async function directoryIdOf(directory: string): Promise<Uuid> {
  let properties: Properties;
  try {
    properties = await readProperties(join(directory, "meta.properties"));
  } catch (error) {
    throw new Failure(`Unable to read meta.properties from ${directory}: ${reason(error)}`);
  }
  const id = properties.get("directory.id");
  if (id === undefined || !isUuid(id)) throw new Failure(`No directory id found in ${directory}`);
  return id;
}

/** Where it is advertised counts, else where it listens. */
function endpointsOf(properties: Properties): VoterEndpoint[] {
  const names = properties.get("controller.listener.names");
  if (names === undefined) throw new Failure(`controller.listener.names was not found. ${IS_IT}`);
  const listed = ["listeners", "advertised.listeners"].flatMap((key) =>
    (properties.get(key) ?? "").split(",").map((text) => parseNamedAddress(text.trim()))
  );
  return names.split(",").map((text) => {
    const name = text.trim().toUpperCase();
    const found = listed.findLast((one) => one?.name === name);
    if (found !== undefined) return { name, host: found.host || ASSUMED_HOST, port: found.port };
    throw new Failure(`Cannot find information about controller listener name: ${name}`);
  });
}
