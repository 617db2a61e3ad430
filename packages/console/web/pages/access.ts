// ACLs, SCRAM users and quotas.

import type { VNode } from "preact";
import { action, badge, clipped, page, tabs } from "../components/basics.ts";
import { codeBlock } from "../components/code.ts";
import { emptyState } from "../components/states.ts";
import { actionsColumn, pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { div, h, span } from "../lib/dom.ts";
import { byteRate, count, sentence } from "../lib/format.ts";
import {
  createAcl,
  deleteAcl,
  deleteUser,
  editQuota,
  QUOTA_KEYS,
  removeQuota,
  setPassword,
  setQuota,
} from "./access_actions.ts";
import { AccessCheck } from "./access_check.ts";
import { ACL_FIELDS, type AclRow } from "./acl_columns.ts";
import { grantAccess } from "./acl_presets.ts";

type UserRow = OutputOf<"users.list">["rows"][number];
type QuotaRow = OutputOf<"quotas.list">["rows"][number];

const LINKS = [
  ["ACLs", "/access"],
  ["Check access", "/access/check"],
  ["Users", "/access/users"],
  ["Quotas", "/access/quotas"],
] as const;

export function AccessPage({ tab }: { readonly tab: string }): VNode {
  const content =
    tab === "users" ? Users : tab === "quotas" ? Quotas : tab === "check" ? AccessCheck : Acls;
  const description =
    "The cluster’s own users and permissions. They apply to this console as well.";
  return page({ title: "Access", description }, tabs("Access", LINKS), h(content, {}));
}

function rowAction(text: string, subject: string, onClick: () => void): VNode | null {
  return action(text, onClick, { kind: "quiet", label: `${text}: ${subject}` });
}

const ACL_COLUMNS: readonly TableColumn<AclRow>[] = [
  ...ACL_FIELDS,
  actionsColumn((acl) =>
    rowAction("Delete", `${acl.principal} ${acl.operation} ${acl.resourceName}`, () =>
      deleteAcl(acl),
    ),
  ),
];

export function Acls({ topic }: { readonly topic?: string }): VNode {
  const paging = usePaging("principal");
  const query = useQuery("acls.list", { ...paging, topic });
  if (query.data?.hasAuthorizer === false) {
    const setting = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    const text = "Every client may do everything. To enforce ACLs, add this setting on all nodes:";
    return div("card", emptyState("access", "Authorization is off", text, codeBlock(setting)));
  }
  const tools = div(
    "row",
    action("Add ACL", () => createAcl(topic)),
    action("Grant access", () => grantAccess(topic), { kind: "primary", icon: "plus" }),
  );
  return pagedList(query, {
    label: "ACLs",
    paging,
    columns: ACL_COLUMNS,
    tools,
    empty: emptyState("access", "No ACLs"),
  });
}

const USER_COLUMNS: readonly TableColumn<UserRow>[] = [
  { title: "User", sort: "user", class: "fill", cell: ({ user }) => clipped(user, "name") },
  {
    title: "Mechanisms",
    class: "wide",
    cell: (row) =>
      div(
        "row tight",
        row.credentials.map((one) => badge(one.mechanism)),
      ),
  },
];

function Users(): VNode {
  const paging = usePaging("user");
  const query = useQuery("users.list", paging);
  const enabled = query.data?.enabledMechanisms;
  const actions = actionsColumn((row: UserRow) => [
    rowAction("Set password", row.user, () => setPassword(enabled, row)),
    rowAction("Delete", row.user, () => deleteUser(row)),
  ]);
  return pagedList(query, {
    label: "users",
    paging,
    columns: [...USER_COLUMNS, actions],
    tools: action("Add user", () => setPassword(enabled), { kind: "primary", icon: "plus" }),
    empty: emptyState(
      "groups",
      "No SCRAM users",
      "Users of PLAIN, OAuth and certificates are not stored in the cluster.",
    ),
  });
}

function limitText({ key, value }: QuotaRow): string {
  if (key.endsWith("_byte_rate")) return byteRate(value);
  return `${count(value)}${key === "request_percentage" ? "%" : "/s"}`;
}

const QUOTA_COLUMNS: readonly TableColumn<QuotaRow>[] = [
  {
    title: "Applies to",
    sort: "label",
    class: "fill",
    cell: ({ label }) => clipped(sentence(label), "name"),
  },
  {
    title: "Quota",
    sort: "key",
    cell: ({ key }) => span({ title: key }, QUOTA_KEYS.find(([one]) => one === key)?.[1] ?? key),
  },
  { title: "Limit", sort: "value", class: "number", cell: limitText },
  actionsColumn((row) => [
    rowAction("Edit", `${row.label} ${row.key}`, () => editQuota(row)),
    rowAction("Remove", `${row.label} ${row.key}`, () => removeQuota(row)),
  ]),
];

function Quotas(): VNode {
  const paging = usePaging("label");
  return pagedList(useQuery("quotas.list", paging), {
    label: "quotas",
    paging,
    columns: QUOTA_COLUMNS,
    tools: action("Add quota", setQuota, { kind: "primary", icon: "plus" }),
    empty: emptyState(
      "balance",
      "No quotas",
      "Clients can use as much of the brokers as they need.",
    ),
  });
}
