// The sections of the console, and the page for each URL.

import type { VNode } from "preact";
import { page } from "../components/basics.ts";
import type { IconName } from "../components/icons.ts";
import { emptyState } from "../components/states.ts";
import { a, div, h } from "../lib/dom.ts";
import { AccessPage } from "../pages/access.ts";
import { BrokerPage, ClusterConfigsPage } from "../pages/broker.ts";
import { BrokersPage } from "../pages/brokers.ts";
import { InstancePage } from "../pages/client_metrics.ts";
import { ClientsPage } from "../pages/clients.ts";
import { GroupPage } from "../pages/group.ts";
import { GroupsPage } from "../pages/groups.ts";
import { OverviewPage } from "../pages/overview.ts";
import { SchemasPage, SubjectPage } from "../pages/schemas.ts";
import { TopicPage } from "../pages/topic.ts";
import { TopicsPage } from "../pages/topics.ts";
import { TransactionsPage } from "../pages/transactions.ts";

export const SECTIONS: readonly { text: string; href: string; icon: IconName }[] = [
  { text: "Overview", href: "/", icon: "overview" },
  { text: "Topics", href: "/topics", icon: "topics" },
  { text: "Groups", href: "/groups", icon: "groups" },
  { text: "Brokers", href: "/brokers", icon: "brokers" },
  { text: "Clients", href: "/clients", icon: "clients" },
  { text: "Transactions", href: "/transactions", icon: "transactions" },
  { text: "Schemas", href: "/schemas", icon: "schemas" },
  { text: "Access", href: "/access", icon: "access" },
];

/** The `key` of a page identifies its subject, so another subject starts with a fresh state. */
export function pageAt({ pathname, searchParams }: URL): VNode {
  const [, first, name = "", tab = ""] = pathname.split("/");
  // A name that needs no escaping can also be typed as a path segment.
  const groupId = searchParams.get("id") ?? (name || null);
  const subject = searchParams.get("subject") ?? (name || null);
  const key = first === "access" ? first : [first, groupId, subject].join("/");
  switch (first) {
    case "":
      return h(OverviewPage, { key });
    case "topics":
      // Topic names have only characters that need no escaping.
      return name === "" ? h(TopicsPage, { key }) : h(TopicPage, { key, topic: name, tab });
    case "groups":
      return groupId === null ? h(GroupsPage, { key }) : h(GroupPage, { key, groupId });
    case "brokers":
      if (name === "") return h(BrokersPage, { key });
      if (name === "configuration") return h(ClusterConfigsPage, { key });
      return /^\d{1,10}$/.test(name)
        ? h(BrokerPage, { key, id: Number(name), tab })
        : h(NotFoundPage, { key });
    case "clients": {
      const instanceId = searchParams.get("id");
      if (instanceId === null) return h(ClientsPage, { key: first, tab: name });
      return h(InstancePage, { key, instanceId, principal: searchParams.get("user") ?? undefined });
    }
    case "transactions":
      return h(TransactionsPage, { key });
    case "schemas":
      return subject === null ? h(SchemasPage, { key }) : h(SubjectPage, { key, subject });
    case "access":
      return h(AccessPage, { key, tab: name });
    default:
      return h(NotFoundPage, { key });
  }
}

function NotFoundPage(): VNode {
  const home = a({ class: "button", href: "/" }, "Go to the overview");
  return page(
    { title: "Not found" },
    div("card", emptyState("search", "There is no page at this address", home)),
  );
}
