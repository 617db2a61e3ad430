// Generates the API and feature tables of docs/reference/compatibility.md from a node's ApiVersions
// responses.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { systemClock } from "@odradek/base";
import { KRAFT_VERSION, METADATA_VERSION, metadataVersionName } from "@odradek/metadata/features";
import { Peer, tcpTransport } from "@odradek/network";
import { askVersions, type NodeVersions } from "@odradek/network/outgoing/node_versions";
import { API_KEYS, type ApiKey, type ListenerKind } from "@odradek/protocol/apis";
import { removeFolder, temporaryFolder } from "../../test/harness/folders.ts";
import { freePort } from "../../test/harness/ports.ts";
import { startProcess } from "../../test/harness/processes.ts";
import { root } from "../checks/sources.ts";

export const PAGE: string = join(root, "docs/reference/compatibility.md");

const BEGIN = "<!-- apis: written by scripts/run.ts write-compatibility -->";
const END = "<!-- end of apis -->";
const TIMEOUT_MS = 30_000;
/** Distance between the client port and the controller port of a standalone node. */
const CONTROLLER_PORT_OFFSET = 10;

type Advertised = Readonly<Record<ListenerKind, NodeVersions>>;

/** Returns the page with up-to-date tables. Starts and stops a node. */
export async function withCurrentTables(page: string): Promise<string> {
  const from = page.indexOf(BEGIN);
  const to = page.indexOf(END);
  if (from === -1 || to < from) throw new Error(`${PAGE} lacks the lines ${BEGIN} and ${END}`);
  const advertised = await queryNode();
  const tables = [...featureSection(advertised.broker), "", ...apiSection(advertised)];
  return `${page.slice(0, from)}${BEGIN}\n\n${tables.join("\n")}\n\n${page.slice(to)}`;
}

async function queryNode(): Promise<Advertised> {
  const dataDir = await temporaryFolder("compatibility");
  try {
    const port = await freePort();
    const controllerPort = port + CONTROLLER_PORT_OFFSET;
    const node = await startProcess({ port, dataDir, overrides: ["odradek.reactors=1"] });
    try {
      return { broker: await versionsAt(port), controller: await versionsAt(controllerPort) };
    } finally {
      await node.stop();
    }
  } finally {
    await removeFolder(dataDir);
  }
}

async function versionsAt(port: number): Promise<NodeVersions> {
  const socket = await tcpTransport().connect({ host: "127.0.0.1", port });
  const peer = new Peer(socket, { clock: systemClock, clientId: "compatibility" });
  try {
    return await askVersions(peer, TIMEOUT_MS);
  } finally {
    peer.close();
  }
}

function featureSection({ supportedFeatures, finalizedFeatures }: NodeVersions): string[] {
  const rows = [...supportedFeatures].map(([name, [min, max]]) => {
    const label = (level: number): string =>
      name === METADATA_VERSION ? `${metadataVersionName(level)}` : `${level}`;
    // The quorum's configuration selects the initial level of kraft.version.
    const isQuorum = name === KRAFT_VERSION;
    const initial = isQuorum
      ? "0 with a static quorum, 1 with a dynamic one; a running quorum " +
        "[can be upgraded](../recover/quorum.md#static-and-dynamic-quorum)"
      : label(finalizedFeatures.get(name) ?? 0);
    return `| \`${name}\` | ${label(min)} to ${label(max)} | ${initial} |`;
  });
  return [
    "## Feature versions",
    "",
    "| feature | supported levels | level of a new cluster |",
    "|---|---|---|",
    ...rows,
  ];
}

function apiSection(advertised: Advertised): string[] {
  const cell = (api: ApiKey, kind: ListenerKind): string => {
    const versions = advertised[kind].versions.get(api.key);
    if (versions !== undefined) return versionRange(versions);
    return api.listeners.includes(kind) ? "**no**" : "";
  };
  const rows = API_KEYS.flatMap((api) => {
    if (api.versions === undefined) return [];
    const ours = `${cell(api, "broker")} | ${cell(api, "controller")}`;
    return [`| ${api.key} | ${api.name} | ${versionRange(api.versions)} | ${ours} |`];
  });
  return [
    "## Protocol APIs and versions",
    "",
    "A node advertises these versions; `odradek api-versions` shows them for a running",
    "cluster. **no** marks an API that Kafka serves on that listener and Odradek does not. As in",
    "Kafka, Produce versions 0 to 2 are advertised for librdkafka's sake, but rejected.",
    "",
    "| key | API | Kafka 4.4 | Odradek broker | Odradek controller |",
    "|---|---|---|---|---|",
    ...rows,
  ];
}

function versionRange([min, max]: readonly [number, number]): string {
  return min === max ? `${min}` : `${min}–${max}`;
}

if (import.meta.main) {
  await writeFile(PAGE, await withCurrentTables(await readFile(PAGE, "utf8")));
  console.log("wrote docs/reference/compatibility.md");
}
