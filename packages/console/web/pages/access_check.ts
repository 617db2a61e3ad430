// Explains why a principal has or lacks a permission. The URL holds the query.

import type { VNode } from "preact";
import { badge, card, muted } from "../components/basics.ts";
import { areaField, fieldRow, selectField, textField } from "../components/fields.ts";
import { loaded, notice } from "../components/states.ts";
import { dataTable, type TableColumn } from "../components/table.ts";
import { activeSession, type InputOf, type OutputOf, refreshAll, useQuery } from "../lib/api.ts";
import { button, div, form, fragment, h, input, label, p, strong } from "../lib/dom.ts";
import { count, sentence } from "../lib/format.ts";
import { choiceParam, setParams, useUrl } from "../lib/router.ts";
import { capitalized, OPERATIONS, RESOURCE_TYPES } from "./access_actions.ts";
import { ACL_FIELDS } from "./acl_columns.ts";

type Query = InputOf<"acls.explain">;

const COLUMNS: readonly TableColumn<OutputOf<"acls.explain">["acls"][number]>[] = [
  {
    title: "Effect",
    cell: ({ effect }) =>
      effect.startsWith("other")
        ? muted(sentence(effect))
        : badge(sentence(effect), effect === "allows" ? "good" : "bad"),
  },
  ...ACL_FIELDS.map(({ sort: _, ...column }) => column),
];

/** Without a principal in the URL, it has the signed-in user and that user's groups. */
function queryOf(url: URL): Query {
  const param = (key: string) => url.searchParams.get(key)?.trim() || undefined;
  const [own, principal] = [activeSession(), param("principal")];
  const given = param("unknown") ? "unknown" : param("groups")?.split(/\s*\n\s*/);
  const groups = principal === undefined ? own.groups : given;
  const resourceType = choiceParam(url, "type", RESOURCE_TYPES) ?? "topic";
  return {
    principal: principal ?? own.user,
    ...(groups === "unknown" ? { hasUnknownGroups: true } : { groups }),
    host: param("host"),
    operation: choiceParam(url, "operation", OPERATIONS) ?? "read",
    resourceType,
    resourceName: resourceType === "cluster" ? "kafka-cluster" : (param("name") ?? ""),
  };
}

/** The fields are uncontrolled, so the key replaces them when the URL has another query. */
function queryForm(query: Query): VNode {
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const values = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement));
    setParams({ unknown: undefined, ...(values as Record<string, string>) });
    refreshAll();
  };
  const operations = capitalized(OPERATIONS.filter((one) => one !== "all"));
  const types = capitalized(RESOURCE_TYPES);
  return form(
    { class: "card card-body fields", key: JSON.stringify(query), onSubmit },
    fieldRow(
      textField("principal", "Principal", { required: true, value: query.principal }),
      selectField("operation", "Operation", { choices: operations, value: query.operation }),
      selectField("type", "Resource type", { choices: types, value: query.resourceType }),
      textField("name", "Resource name", { value: query.resourceName, placeholder: "orders" }),
      textField("host", "Client address", { value: query.host, placeholder: "Optional" }),
    ),
    areaField("groups", "Groups in the token", {
      value: query.groups?.join("\n"),
      rows: 2,
      hint: "One per line. Only the identity provider knows the groups of other users.",
    }),
    label(
      "check",
      input({ type: "checkbox", name: "unknown", defaultChecked: query.hasUnknownGroups === true }),
      "The groups are unknown: a missing or truncated claim, or a delegation token",
    ),
    div("row", button({ type: "submit", class: "button primary" }, "Check")),
  );
}

function Explanation(query: Query): VNode {
  return loaded(useQuery("acls.explain", query, Infinity), (result) => {
    const { isAllowed, verdict, reason, caveats, acls, omitted } = result;
    const aside = omitted > 0 && muted(`${count(omitted)} more are not shown`);
    return [
      notice(
        isAllowed && caveats.length === 0 ? "ok" : "warning",
        strong("", verdict),
        p("", `${reason}.`),
      ),
      caveats.map((caveat) => notice("warning", `${caveat}.`)),
      acls.length > 0 &&
        card(
          { title: "ACLs on this resource", aside },
          dataTable(acls, { label: "ACLs", columns: COLUMNS }),
        ),
    ];
  });
}

export function AccessCheck(): VNode {
  const url = useUrl();
  const query = queryOf(url);
  return fragment(
    queryForm(query),
    query.resourceName === ""
      ? muted("Enter a resource name to see which ACLs decide.")
      : h(Explanation, { ...query, key: url.search }),
  );
}
