// odradek start [server.properties] [--override key=value]…: runs a node until it is told to stop.

import { createHash } from "node:crypto";
import { addressText, Bug, Fault } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import {
  brokerDefinition,
  readNodeConfig,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";
import { type Hosts, type RunningNode, startNode } from "@odradek/node";
import { readSources } from "../flags/node_sources.ts";
import { lookUpFor } from "../flags/references.ts";
import { checkPipedDirectories, isPiped } from "../piped_properties.ts";
import { toldToStop } from "../signals.ts";

export interface StartOptions {
  /** The threads of the node, which may already be loading their modules. */
  readonly hosts: Hosts;
  /** Path of a properties file. */
  readonly properties: string | undefined;
  readonly overrides: readonly string[];
  /** Told why the node does not run, or does not any more. */
  readonly failed: (line: string) => void;
}

const HASH_DIGITS = 12;

/** Resolves with the exit status when the node has stopped. */
export async function start(options: StartOptions): Promise<number> {
  const { hosts, properties, overrides, failed } = options;
  const startedMs = Number(process.env["ODRADEK_STARTED_MS"] ?? performance.timeOrigin);
  const isTerminal = process.stdout.isTTY === true;
  let node: RunningNode;
  const died = (thread: string, cause: unknown): never => {
    failed(threadFailureText(thread, cause));
    process.exit(1);
  };
  const halted = ({ message }: Fault): never => {
    failed(`odradek: ${message}`);
    process.exit(1);
  };
  try {
    const sources = await readSources(properties, overrides);
    const lookUp = lookUpFor(sources);
    if (isPiped(properties)) checkPipedDirectories(readNodeConfig(sources, lookUp).node);
    node = await startNode({ hosts, sources, lookUp, isTerminal, died, halted });
  } catch (error) {
    failed(`odradek: ${error instanceof Fault ? error.message : describe(error)}`);
    await hosts.dismiss();
    return process.exit(1);
  }
  const ms = Math.round(Date.now() - startedMs);
  const { config, logger, addresses } = node;
  const dirs = config.logDirs.join(", ");
  // Whoever reads the line below may act on it at once.
  const told = toldToStop();
  const consoleUrl = node.httpAddresses.get("console");
  const ready = `odradek ${config.nodeId} ready in ${ms} ms on ${addresses.join(", ")}, ` +
    `data in ${dirs}${consoleUrl === undefined ? "" : `, console at ${consoleUrl}`}`;
  // One line has all that one asks first about a node, and costs a start nothing: it comes after.
  if (isTerminal) console.log(ready);
  else logger.info(startFields(node), ready);
  const awaited = process.env["ODRADEK_READY_TEXT"];
  if (awaited) {
    const line = `For tools that wait for Kafka's log: ${awaited}`;
    if (isTerminal) console.log(line);
    else logger.info({}, line);
  }
  const signal = await told;
  logger.info({ reason: signal }, `odradek ${config.nodeId} stops: it received ${signal}`);
  try {
    await node.stop();
    return 0;
  } catch (error) {
    failed(`odradek: unclean shutdown: ${describe(error)}`);
    return process.exit(1);
  }
}

/** What a node is. */
function startFields({ config, clusterId }: RunningNode) {
  const { roles, listeners, logDirs } = config;
  return {
    version: VERSION,
    nodeVersion: process.version,
    cluster: clusterId,
    roles: Object.entries(roles).filter(([, has]) => has).map(([role]) => role),
    listeners: listeners.map((one) => `${one.name}://${addressText(one)}`),
    dirs: logDirs,
    configHash: hashOf(config.config),
  };
}

/** The same while nobody sets anything else. Secrets are no part of it: they could be guessed. */
export function hashOf({ settings }: Pick<ResolvedConfig, "settings">): string {
  const lines = [...settings.values()]
    .filter(({ name }) => brokerDefinition(name)?.sensitive === false)
    .map(({ name, text }) => `${name}=${text}\n`).sort();
  return createHash("sha256").update(lines.join("")).digest("hex").slice(0, HASH_DIGITS);
}

/** A configuration error has its remedy in its message, and needs no stack trace. */
export function threadFailureText(thread: string, cause: unknown): string {
  // A Fault from another thread keeps its kind, but not its class.
  const hasRemedy = cause instanceof Error && "kind" in cause && cause.kind === "configuration";
  if (hasRemedy) return `odradek: ${cause.message}`;
  return `odradek: thread ${thread} has failed: ${describe(cause)}`;
}

function describe(error: unknown): string {
  if (error instanceof Bug) return `internal error (a bug): ${error.stack ?? error.message}`;
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
