// The subjects of the schema registry, and the difference between two versions.

import type { ComponentChild, VNode } from "preact";
import { action, badge, card, muted, nameLink, page, stats } from "../components/basics.ts";
import { codeBlock, diffView, highlighted } from "../components/code.ts";
import { type SelectChoices, selectOptions } from "../components/fields.ts";
import { emptyState, loaded } from "../components/states.ts";
import { pagedList, type TableColumn, usePaging } from "../components/table.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { div, label, li, select, ul } from "../lib/dom.ts";
import { count, plural } from "../lib/format.ts";
import { integerParam, setParams, subjectUrl, useUrl, withParams } from "../lib/router.ts";
import { levelText, registerSchema, SCHEMA_FORMATS, setCompatibility } from "./schema_actions.ts";

type Row = OutputOf<"schemas.list">["rows"][number];
type Described = OutputOf<"schemas.describe">;

const COLUMNS: readonly TableColumn<Row>[] = [
  {
    title: "Subject",
    sort: "subject",
    class: "fill",
    cell: ({ subject }) => nameLink(subject, subjectUrl(subject)),
  },
  { title: "Format", cell: ({ schemaType }) => schemaType && badge(SCHEMA_FORMATS[schemaType]) },
  { title: "Compatibility", class: "wide", cell: ({ compatibility }) => levelText(compatibility) },
  { title: "Latest version", class: "number", cell: ({ version }) => version },
  { title: "Schema id", class: "number wide", cell: ({ id }) => id },
];

export function SchemasPage(): VNode {
  const paging = usePaging("subject");
  const query = useQuery("schemas.list", paging, 10_000);
  const disabled = emptyState(
    "schemas",
    "The schema registry is off on this node",
    "Add this setting to browse schemas, and to decode Avro, Protobuf and JSON Schema records:",
    codeBlock("odradek.schema.registry.listener=127.0.0.1:8081"),
  );
  const empty = emptyState(
    "schemas",
    "No schemas",
    "A subject appears when a serializer registers its schema.",
  );
  const level = query.data?.compatibility ?? null;
  const actions = query.data?.isEnabled && [
    action("Default compatibility", () => setCompatibility(level)),
    action("Register schema", () => registerSchema(), { kind: "primary", icon: "plus" }),
  ];
  return page(
    { title: "Schemas", description: "The subjects of the built-in schema registry.", actions },
    query.data?.isEnabled === false
      ? div("card", disabled)
      : pagedList<Row>(query, { label: "subjects", paging, columns: COLUMNS, empty }),
  );
}

export function SubjectPage({ subject }: { readonly subject: string }): VNode {
  const url = useUrl();
  const chosen = { version: integerParam(url, "version"), against: integerParam(url, "against") };
  const query = useQuery("schemas.describe", { subject, ...chosen }, 10_000);
  const badges = query.data && badge(SCHEMA_FORMATS[query.data.shown.schemaType]);
  const { data } = query;
  const actions = data && [
    action("Set compatibility", () => setCompatibility(data.compatibility, subject)),
    action("New version", () => registerSchema(data.shown), { kind: "primary", icon: "plus" }),
  ];
  return page(
    { title: subject, parent: ["Schemas", "/schemas"], badges, actions },
    loaded(query, subjectView),
  );
}

function versionPicker(
  text: string,
  [param, value]: [string, number | undefined],
  choices: SelectChoices,
): VNode {
  const onChange = (event: { currentTarget: HTMLSelectElement }) =>
    setParams({ [param]: event.currentTarget.value });
  return label(
    "row tight",
    muted(text),
    select({ value: `${value ?? ""}`, onChange }, selectOptions(choices)),
  );
}

function subjectView({ versions, compatibility, shown, difference }: Described): ComponentChild {
  const { schema, schemaType, references } = shown;
  const choices = versions.toReversed().map(String);
  const pickers = div(
    "row",
    versionPicker("Version", ["version", shown.version], choices),
    versionPicker("Compare with", ["against", difference?.against], [["", "None"], ...choices]),
  );
  const definition = codeBlock(schema, schemaType === "PROTOBUF" ? schema : highlighted(schema));
  const title = difference
    ? `Changes from version ${difference.against} to ${shown.version}`
    : "Definition";
  const reference = ({ name, subject, version }: (typeof references)[number]): VNode =>
    li(
      "",
      nameLink(name, withParams({ version }, subjectUrl(subject))),
      muted(`${subject}, version ${version}`),
    );
  return [
    stats([
      { label: "Version", value: count(shown.version), note: plural(versions.length, "version") },
      { label: "Schema id", value: `${shown.id}` },
      { label: "Compatibility", value: levelText(compatibility) },
      { label: "References", value: count(references.length) },
    ]),
    card(
      { title, aside: pickers },
      div("card-body", difference ? diffView(difference.before, difference.after) : definition),
    ),
    references.length > 0 &&
      card({ title: "References" }, ul("ranking", references.map(reference))),
  ];
}
