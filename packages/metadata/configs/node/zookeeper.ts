// The configuration of a broker with ZooKeeper, as old tutorials and compose files have it: one
// message says what it is, and all that makes a node of it that is its own cluster.

import { Fault } from "@odradek/base";
import { named } from "../resolve.ts";
import { merged } from "../sources/merged.ts";
import type { Setting } from "../sources/setting.ts";
import { parseNamedAddress } from "./endpoints.ts";

const CONNECT = "zookeeper.connect";
const CONTROLLER_PORT = 9093;

/** `sources`: the weakest first. Throws Fault "configuration" for such a configuration. */
export function refuseZooKeeper(sources: readonly (readonly Setting[])[]): void {
  const settings = merged(sources);
  const connect = settings.get(CONNECT);
  if (connect === undefined || connect.text.trim() === "" || settings.has("process.roles")) return;
  const isOfEnvironment = connect.origin.startsWith("environment");
  const written = (name: string): string =>
    isOfEnvironment ? `KAFKA_${name.toUpperCase().replaceAll(".", "_")}` : name;
  const lines = Object.entries(changesOf(settings, isOfEnvironment))
    .map(([name, text]) => `${written(name)}=${text}`);
  const what =
    "ZooKeeper mode is not supported, as in Kafka 4; remove the key, and set all of these for " +
    "a single-node cluster";
  throw new Fault(
    "configuration",
    [`Cannot start with ${named(connect)}: ${what}:`, ...lines].join("\n  "),
  );
}

/** What is to be set beside the rest, by key. */
function changesOf(
  settings: ReadonlyMap<string, Setting>,
  isOfEnvironment: boolean,
): Record<string, string> {
  const textOf = (name: string): string | undefined => settings.get(name)?.text.trim();
  const id = textOf("node.id") ?? textOf("broker.id") ?? "-1";
  const ownId = Number(id) >= 0 ? id : "1";
  const listeners = textOf("listeners") ?? "PLAINTEXT://:9092";
  const advertised = textOf("advertised.listeners") ?? "";
  const port = freePort(`${listeners},${advertised}`);
  const map = textOf("listener.security.protocol.map");
  // Where only what is advertised is set in the environment, a node listens there by itself.
  const isImplied = isOfEnvironment && !settings.has("listeners") && advertised !== "";
  return {
    "process.roles": "broker,controller",
    ...(ownId === id ? {} : { "node.id": ownId }),
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": `${ownId}@localhost:${port}`,
    ...(isImplied ? {} : { listeners: `${listeners},CONTROLLER://:${port}` }),
    ...(map === undefined
      ? {}
      : { "listener.security.protocol.map": `${map},CONTROLLER:PLAINTEXT` }),
  };
}

function freePort(listeners: string): number {
  const taken = listeners.split(",").map((text) => parseNamedAddress(text.trim())?.port);
  let port = CONTROLLER_PORT;
  while (taken.includes(port)) port++;
  return port;
}
