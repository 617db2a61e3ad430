// The findings on the overview, with links to what they concern.

import type { ComponentChild, VNode } from "preact";
import { badge, card, muted } from "../components/basics.ts";
import { icon } from "../components/icons.ts";
import { loaded } from "../components/states.ts";
import { type OutputOf, useQuery } from "../lib/api.ts";
import { a, div, li, p, section, span, strong, ul } from "../lib/dom.ts";
import { count, duration, plural, sentence } from "../lib/format.ts";
import { groupUrl, topicUrl, useUrl, withParams } from "../lib/router.ts";

type Findings = OutputOf<"overview.findings">;
type Finding = Findings["findings"][number];

const FINDINGS_SHOWN = 4;

/** A node may be a dedicated controller, which only the list of brokers shows. */
const SUBJECT_PAGES: readonly (readonly [RegExp, (name: string) => string])[] = [
  [/^topic ([\w.-]+)$/, (topic) => topicUrl(topic, "partitions")],
  [/^partition ([\w.-]+)-\d+$/, (topic) => topicUrl(topic, "partitions")],
  [/^group (.+)$/s, groupUrl],
  [/^broker (\d+)$/, (id) => `/brokers/${id}`],
  [/^(nodes?|controllers?|brokers)\b/, () => "/brokers"],
  [/^(transaction) /, () => "/transactions"],
  [/^(User:.+)$/s, (search) => withParams({ search }, "/access")],
];

function subjectLink(subject: string): ComponentChild {
  for (const [pattern, urlOf] of SUBJECT_PAGES) {
    const name = pattern.exec(subject)?.[1];
    if (name !== undefined) return a({ href: urlOf(name) }, sentence(subject));
  }
  return sentence(subject);
}

function topicLinks({ topics, topicCount }: Finding): ComponentChild {
  if (topics.length === 0) return null;
  return div(
    "row",
    topics.map((topic) => a({ href: topicUrl(topic, "partitions") }, topic)),
    topicCount > topics.length && muted(`and ${count(topicCount - topics.length)} more`),
  );
}

function findingItem(finding: Finding): VNode {
  const { severity, subject, fault, remedy, sinceMs } = finding;
  const since =
    sinceMs !== null && muted(`for ${duration(Math.max(0, Date.now() - sinceMs) / 1000)}`);
  return li(
    `finding ${severity}`,
    icon(severity),
    div(
      "finding-text",
      div("row", span("visually-hidden", severity), strong("", subjectLink(subject)), since),
      p("", sentence(fault)),
      topicLinks(finding),
      remedy && p("muted", strong("", "Remedy: "), remedy),
    ),
  );
}

export function FindingsCard(): VNode {
  const query = useQuery("overview.findings", {});
  const isExpanded = useUrl().searchParams.has("findings");
  if (query.data?.total === 0) {
    if (query.error)
      return card({ title: "Findings" }, p("card-note", `Unknown. ${query.error.message}.`));
    const checked = query.data.isComplete
      ? "Brokers, quorum, replication and disks were checked; groups, clients and logs every 2 min."
      : "Brokers, quorum, replication and disks were checked. Checking groups and logs…";
    return section("card all-clear", icon("ok"), strong("", "No problems found"), muted(checked));
  }
  const list = ({ findings, total }: Findings): ComponentChild => [
    ul("findings", (isExpanded ? findings : findings.slice(0, FINDINGS_SHOWN)).map(findingItem)),
    !isExpanded &&
      total > FINDINGS_SHOWN &&
      div("card-foot", a({ href: withParams({ findings: "all" }) }, `Show all ${total} findings`)),
  ];
  const hasError = query.data?.findings[0]?.severity === "error";
  const aside =
    query.data && badge(plural(query.data.total, "finding"), hasError ? "bad" : "warning");
  return card({ title: query.data ? "Needs attention" : "Findings", aside }, loaded(query, list));
}
