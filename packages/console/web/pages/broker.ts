// One broker: its log directories, replicas and configuration.

import type { ComponentChild, VNode } from "preact";
import { badge, card, clipped, nameLink, page, stats, tabs } from "../components/basics.ts";
import { Configs } from "../components/configs.ts";
import { meter, replicaChips } from "../components/graphics.ts";
import { emptyState, loaded } from "../components/states.ts";
import {
  dataTable,
  numberColumn,
  pagedList,
  type TableColumn,
  usePaging,
} from "../components/table.ts";
import { activeSession, type OutputOf, useQuery } from "../lib/api.ts";
import { div, h, span } from "../lib/dom.ts";
import { byteRate, bytes, count, plural } from "../lib/format.ts";
import { topicUrl } from "../lib/router.ts";
import { brokerActions } from "./broker_actions.ts";
import { brokerBadges, ROLE_TEXTS, replicaCount, stopVerdict, useBrokers } from "./brokers.ts";

type Broker = OutputOf<"brokers.list">["brokers"][number];
type Directory = Broker["directories"][number];

/** The default of `odradek balance --max-disk-usage`. */
const CROWDED = 0.85;

export function BrokerPage({ id, tab }: { readonly id: number; readonly tab: string }): VNode {
  const query = useBrokers();
  const broker = query.data?.brokers.find((one) => one.id === id);
  const isController = query.data?.controllers.some((one) => one.id === id);
  const absence = isController
    ? "This node is a dedicated controller. The list of brokers shows its state."
    : "No broker has this id.";
  const description =
    broker &&
    `${broker.host}:${broker.port}${broker.rack === null ? "" : ` · Rack ${broker.rack}`}`;
  return page(
    {
      title: `Broker ${id}`,
      parent: ["Brokers", "/brokers"],
      description,
      badges: broker && brokerBadges(broker),
      actions: broker && brokerActions(broker),
    },
    loaded(query, () =>
      broker ? details(broker, tab) : emptyState("search", "Not found", absence),
    ),
  );
}

export function ClusterConfigsPage(): VNode {
  return page(
    {
      title: "Cluster configuration",
      parent: ["Brokers", "/brokers"],
      description:
        "An override here applies to every broker that has none of its own. " +
        `Static values are those of broker ${activeSession().nodeId}.`,
    },
    h(Configs, { type: "broker", name: "" }),
  );
}

function details(broker: Broker, tab: string): ComponentChild {
  const { id, directories } = broker;
  const links = [
    ["Replicas", `/brokers/${id}`],
    ["Configuration", `/brokers/${id}/configuration`],
  ] as const;
  return [
    stats([
      {
        label: "Replicas",
        value: count(replicaCount(broker)),
        note: plural(broker.roles.leader, "leader"),
      },
      { label: "Produced", value: byteRate(broker.bytesInRate) },
      { label: "Consumed", value: byteRate(broker.bytesOutRate) },
      { label: "Connections", value: count(broker.connections) },
    ]),
    div("card card-body", stopVerdict(broker)),
    directories.length > 0 &&
      card(
        { title: "Log directories" },
        dataTable(directories, { label: "log directories", columns: DIRECTORY_COLUMNS }),
      ),
    tabs("Broker", links),
    tab === "configuration" ? h(Configs, { type: "broker", name: `${id}` }) : h(Replicas, { id }),
  ];
}

function volume({ totalBytes, usableBytes }: Directory): ComponentChild {
  if (!totalBytes || usableBytes === null) return null;
  const used = 1 - usableBytes / totalBytes;
  return div(
    "row tight",
    meter(used, used > CROWDED ? "bad" : "accent"),
    `${bytes(usableBytes)} free of ${bytes(totalBytes)}`,
  );
}

const DIRECTORY_COLUMNS: readonly TableColumn<Directory>[] = [
  {
    title: "Path",
    class: "fill",
    cell: ({ path, isOnline, isCordoned }) =>
      div(
        "row tight",
        clipped(path, "mono"),
        !isOnline && badge("Offline", "bad"),
        isCordoned && badge("Cordoned", "warning"),
      ),
  },
  { title: "Volume", class: "wide", cell: volume },
  numberColumn("Replicas", "replicas"),
  numberColumn("Size", "sizeBytes", { format: bytes }),
];

function Replicas({ id }: { readonly id: number }): VNode {
  const paging = usePaging("-sizeBytes");
  return pagedList(useQuery("brokers.replicas", { id, ...paging }), {
    label: "replicas",
    paging,
    empty: emptyState("topics", "No replicas", "Balance the cluster to move some here."),
    columns: [
      {
        title: "Partition",
        sort: "topic",
        class: "fill",
        cell: ({ topic, partition }) =>
          nameLink(`${topic}-${partition}`, topicUrl(topic, "partitions")),
      },
      {
        title: "Role",
        sort: "role",
        cell: ({ role }) => span("key", span(role), ROLE_TEXTS[role]),
      },
      { title: "Replicas", class: "wide", cell: replicaChips },
      numberColumn("Size", "sizeBytes", { format: bytes }),
    ],
  });
}
