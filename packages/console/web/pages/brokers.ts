// The replica map: brokers by rack, with one square for each replica, and the moves in progress.

import type { ComponentChild, VNode } from "preact";
import type { BrokerReplicaRole } from "../../server/routes/brokers.ts";
import {
  action,
  badge,
  card,
  clipped,
  facts,
  muted,
  nameLink,
  page,
  status,
} from "../components/basics.ts";
import { meter } from "../components/graphics.ts";
import { icon } from "../components/icons.ts";
import { loaded, unknownNotice } from "../components/states.ts";
import { actionsColumn, dataTable, type TableColumn } from "../components/table.ts";
import { type OutputOf, type QueryState, useQuery } from "../lib/api.ts";
import { a, div, h, h2, h3, p, section, span, strong } from "../lib/dom.ts";
import { byteRate, bytes, count, plural } from "../lib/format.ts";
import { balance, brokerActions, cancelMoves, decommission } from "./broker_actions.ts";
import { UnfinishedOperations } from "./broker_operations.ts";

type Listed = OutputOf<"brokers.list">;
type Broker = Listed["brokers"][number];

export const ROLE_TEXTS: Readonly<Record<BrokerReplicaRole, string>> = {
  "leader": "Leader",
  "follower": "Follower",
  "moving": "Moving",
  "out-of-sync": "Out of sync",
  "offline": "Offline",
};
const ROLES = Object.keys(ROLE_TEXTS) as BrokerReplicaRole[];
const SQUARES_MAX = 200;

export function replicaCount({ roles }: Broker): number {
  return ROLES.reduce((sum, role) => sum + roles[role], 0);
}

export function brokerBadges({
  state,
  quorumRole,
  isInMaintenance,
  isCordoned,
}: Broker): ComponentChild {
  const down = status(state === "fenced" ? "Down" : "Unreachable", "bad");
  return [
    quorumRole === "leader" && badge("Active controller", "accent"),
    isInMaintenance && badge("In maintenance", "warning"),
    isCordoned && badge("Cordoned", "warning"),
    state === "live" ? status("Live", "good") : down,
  ];
}

export function stopVerdict({
  state,
  stopObstacles,
}: Pick<Broker, "state" | "stopObstacles">): VNode {
  if (state !== "live")
    return div("verdict bad", icon("error"), strong("", "Its replicas are offline"));
  if (stopObstacles.length === 0)
    return div("verdict good", icon("ok"), strong("", "Safe to stop"));
  const reasons = stopObstacles.map((text) => p("muted small", text));
  return div("verdict warning", icon("warning"), div("", strong("", "Not safe to stop"), reasons));
}

/** Rounds up, so that a single replica in trouble stays visible on a large broker. */
function squares(broker: Broker, perSquare: number): VNode {
  const present = ROLES.filter((role) => broker.roles[role] > 0);
  const text = present
    .map((role) => `${ROLE_TEXTS[role]}: ${count(broker.roles[role])}`)
    .join(", ");
  return div(
    { "class": "squares", "role": "img", "aria-label": text || "No replicas", "title": text },
    present.map((role) =>
      Array.from({ length: Math.ceil(broker.roles[role] / perSquare) }, () => span(role)),
    ),
  );
}

function brokerCard(broker: Broker, perSquare: number): VNode {
  const { id, host, port, roles, directories } = broker;
  const sizeBytes = directories.reduce((sum, one) => sum + one.sizeBytes, 0);
  const isLive = broker.state === "live";
  const name = div(
    "stack",
    h3("", nameLink(`Broker ${id}`, `/brokers/${id}`)),
    clipped(`${host}:${port}`, "muted small"),
  );
  return section(
    { class: `card broker ${isLive ? "" : "down"}`, key: id, "aria-label": `Broker ${id}` },
    div("broker-head", name, div("row", brokerBadges(broker))),
    squares(broker, perSquare),
    facts([
      ["Leaders", count(roles.leader)],
      ["Replicas", count(replicaCount(broker))],
      ["Size", bytes(isLive ? sizeBytes : null)],
      ["In", byteRate(broker.bytesInRate)],
      ["Out", byteRate(broker.bytesOutRate)],
      ["Connections", count(broker.connections)],
    ]),
    stopVerdict(broker),
    div("row broker-actions", brokerActions(broker)),
  );
}

function replicaMap({ brokers }: Listed): ComponentChild {
  const perSquare = Math.max(1, Math.ceil(Math.max(...brokers.map(replicaCount)) / SQUARES_MAX));
  const racks = [...Map.groupBy(brokers, ({ rack }) => rack ?? "")].sort(([a], [b]) =>
    a.localeCompare(b),
  );
  const rackColumn = ([rack, some]: [string, Broker[]]): VNode =>
    div(
      racks.length === 1 ? "rack only" : "rack",
      h2(
        "rack-name",
        rack === "" ? "No rack" : `Rack ${rack}`,
        muted(plural(some.length, "broker")),
      ),
      div(
        "rack-brokers",
        some.map((broker) => brokerCard(broker, perSquare)),
      ),
    );
  const key = ROLES.map((role) => span("key", span(role), ROLE_TEXTS[role]));
  return [
    div("racks", racks.map(rackColumn)),
    div("row map-key muted", key, span("", `One square is ${plural(perSquare, "replica")}`)),
  ];
}

function movesCard({ moves, moveCount, unknown }: Listed): VNode {
  const columns: TableColumn<Listed["moves"][number]>[] = [
    { title: "Partition", class: "fill", cell: ({ name }) => clipped(name) },
    { title: "Replicas", cell: ({ from, to }) => span("", muted(`${from} → `), to) },
    { title: "Progress", cell: (one) => meter(one.copiedBytes / (one.totalBytes || 1)) },
    {
      title: "Copied",
      class: "number wide",
      cell: (one) => `${bytes(one.copiedBytes)} of ${bytes(one.totalBytes)}`,
    },
  ];
  // An interrupted run can leave throttles behind, which the same plan removes.
  const aside =
    moveCount > 0
      ? div("row", muted(plural(moveCount, "partition")), action("Cancel moves", cancelMoves))
      : action("Check for leftover throttles", cancelMoves, { kind: "quiet" });
  return card(
    { title: "Moves in progress", aside },
    moveCount === 0
      ? p("card-note", unknown.length > 0 ? "No move is visible." : "No replica is moving.")
      : dataTable(moves, { label: "moves", columns }),
  );
}

function controllersCard({ controllers }: Listed): VNode {
  const columns: TableColumn<Listed["controllers"][number]>[] = [
    {
      title: "Node",
      cell: (one) =>
        div(
          "row tight",
          `Node ${one.id}`,
          one.quorumRole === "leader" && badge("Active controller", "accent"),
        ),
    },
    {
      title: "State",
      cell: (one) => (one.isCaughtUp ? status("In sync", "good") : status("Behind", "bad")),
    },
    {
      title: "Stopping",
      class: "fill wrap",
      cell: (one) => stopVerdict({ ...one, state: "live" }),
    },
    actionsColumn(({ id }) => action("Decommission", () => decommission(id), { kind: "quiet" })),
  ];
  return card(
    { title: "Dedicated controllers" },
    dataTable(controllers, { label: "controllers", columns }),
  );
}

/** No node is safe to stop on the basis of earlier data. */
export function useBrokers(everyMs?: number): QueryState<Listed> {
  const { data, error } = useQuery("brokers.list", {}, everyMs);
  if (data === undefined || error === undefined) return { data, error };
  const stopObstacles = ["The current state of the cluster is unknown"];
  const brokers = data.brokers.map((one) => ({ ...one, stopObstacles }));
  const controllers = data.controllers.map((one) => ({ ...one, stopObstacles }));
  return { data: { ...data, brokers, controllers }, error };
}

export function BrokersPage(): VNode {
  const query = useBrokers(2000);
  return page(
    {
      title: "Brokers",
      description: "Where the replicas are, and which nodes can stop without affecting clients.",
      actions: [
        a({ class: "button", href: "/brokers/configuration" }, "Cluster configuration"),
        query.data && action("Balance", () => balance(), { kind: "primary", icon: "balance" }),
      ],
    },
    loaded(query, (listed) => [
      unknownNotice(listed),
      h(UnfinishedOperations, {}),
      replicaMap(listed),
      movesCard(listed),
      listed.controllers.length > 0 && controllersCard(listed),
    ]),
  );
}
