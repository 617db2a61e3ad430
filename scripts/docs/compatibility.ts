// The generated part of the compatibility page: the counts of Kafka's tests, and the features and
// APIs in the ApiVersions responses of a standalone node.

import { systemClock } from "@odradek/base";
import { KRAFT_VERSION, METADATA_VERSION, metadataVersionName } from "@odradek/metadata/features";
import { Peer, tcpTransport } from "@odradek/network";
import { askVersions, type NodeVersions } from "@odradek/network/outgoing/node_versions";
import { API_KEYS } from "@odradek/protocol/apis";
import { OMISSIONS, OMITTED } from "../../test/kafka_suite/inventory.ts";
import { CLASSES, readRows } from "../../test/kafka_suite/plan.ts";
import { COUNT_TITLES } from "../../test/kafka_suite/report.ts";
import { table } from "./table.ts";

export async function versionTables(port: number): Promise<string[]> {
  const node = { broker: await versionsAt(port), controller: await versionsAt(port + 10) };
  const features = [...node.broker.supportedFeatures].map(([name, levels]) => {
    const label = (level = 0): string =>
      `${name === METADATA_VERSION ? metadataVersionName(level) : level}`;
    const level = label(node.broker.finalizedFeatures.get(name));
    const initial = name === KRAFT_VERSION ? "0 with a static quorum, 1 with a dynamic one" : level;
    return [`\`${name}\``, levels.map(label).join(" to "), initial];
  });
  const range = (versions: readonly number[] = []): string => [...new Set(versions)].join("–");
  const apis = API_KEYS.filter(({ versions }) => versions !== undefined).map((api) => {
    const cell = (kind: keyof typeof node): string =>
      range(node[kind].versions.get(api.key)) || (api.listeners.includes(kind) ? "**no**" : "");
    return [`${api.key}`, api.name, range(api.versions), cell("broker"), cell("controller")];
  });
  return [
    ...suiteTables(),
    "## Feature versions",
    table(["feature", "supported levels", "level of a new cluster"], features),
    "## Protocol APIs and versions",
    "**no** marks an API that only Kafka serves there. As in Kafka, Produce 0 to 2 are " +
      "advertised for librdkafka, but rejected.",
    table(["key", "API", "Kafka 4.4", "Odradek broker", "Odradek controller"], apis),
  ];
}

function suiteTables(): string[] {
  const omitted = Object.entries(OMISSIONS).map(([reason, meaning]) => [
    meaning,
    `${OMITTED.filter((one) => one.reason === reason).length}`,
  ]);
  const areas = readRows("published.tsv").map(([area = "", commit = "", flags, ...counts]) => [
    area,
    ...counts,
    flags ? `${commit} \`${flags}\`` : commit,
  ]);
  const totals = COUNT_TITLES.map((_, i) =>
    String(areas.reduce((sum, row) => sum + Number(row[i + 1]), 0)),
  );
  return [
    `Of ${CLASSES.length + OMITTED.length} classes that start a cluster, ` +
      `[${CLASSES.length} run](../../test/kafka_suite/classes.tsv) and ` +
      `[${OMITTED.length} are omitted](../../test/kafka_suite/omitted.tsv).`,
    table(["reason for the omission", "classes"], omitted),
    "The tests of the classes that run have these results:",
    table(["area", ...COUNT_TITLES, "commit and flags"], [...areas, ["total", ...totals, ""]]),
  ];
}

async function versionsAt(port: number): Promise<NodeVersions> {
  const socket = await tcpTransport().connect({ host: "127.0.0.1", port });
  const peer = new Peer(socket, { clock: systemClock, clientId: "compatibility" });
  return await askVersions(peer, 30_000).finally(() => peer.close());
}
