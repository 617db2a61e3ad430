// Rules about who can be reached: the hops of `odradek doctor`, the active controller, and voters
// that follow no more.

import { addressText } from "@odradek/base";
import { controllerFinding } from "../doctor/findings.ts";
import type { KnownNode } from "../doctor/visit.ts";
import { reachedOf, wayFindings } from "../doctor/way.ts";
import type { ReportFacts } from "./facts/facts.ts";
import type { ReportFinding, Rule } from "./finding.ts";
import { containerRemedy } from "./platforms/containers.ts";
import { podRemedy } from "./platforms/pod_remedies.ts";
import { lostVotersOf } from "./voters.ts";

/** Nodes fetch at least every half a second. */
const HEARD_MS = 2000;
const FILES = ["cluster/nodes.json"];

/** Bootstraps, controllers, advertised names, nodes that do not answer, internal topics. */
export const unreachable: Rule = (facts) => {
  const { way, quorum, changes, kubernetes } = facts;
  if (way === undefined) return [];
  const lost = lostVotersOf(facts);
  // A broker that was slow to tell of the controllers has told of them later.
  const isLed = (quorum?.leaderId ?? -1) >= 0;
  const faults = wayFindings(way).filter(
    ({ hop, fault }) => fault !== null && !(isLed && hop === "controllers"),
  );
  const nodes = way.nodes.map(({ node }) => ({ ...node, address: addressText(node) }));
  const isReached = reachedOf(way.bootstraps) !== undefined;
  return faults.flatMap(({ hop, fault, remedy }): ReportFinding[] => {
    const [, bootstrap] = /^bootstrap (.*)$/.exec(hop) ?? [];
    // The finding of its node says more.
    const isTold = faults.some(
      (one) => one.hop.startsWith("node ") && one.hop.endsWith(` ${bootstrap}`),
    );
    if (bootstrap !== undefined && isTold) return [];
    const fencedMs = ({ id, isFenced }: KnownNode): number | null =>
      (isFenced ? changes.fenced.get(id) : undefined) ?? null;
    const node = nodes.find(({ id, address }) => hop === `node ${id} at ${address}`);
    // `lostVoters` has told of them: they run, and wait for a controller that leads.
    if (hop === "controllers" ? lost.size > 0 : lost.has(node?.id ?? -1)) return [];
    const { visit } = way.nodes.find((one) => one.node.id === node?.id) ?? {
      visit: way.bootstraps.find(({ address }) => addressText(address) === bootstrap),
    };
    const ofPod =
      visit && podRemedy({ ...visit, host: visit.address.host, id: node?.id }, kubernetes);
    const ofContainer =
      visit?.deadEnd === "refused"
        ? containerRemedy(visit.address.port, facts.containers)
        : undefined;
    return [
      {
        severity: "error",
        subject: hop,
        fault: fault ?? "",
        sinceMs: node === undefined ? null : (heardOf(node.id, quorum) ?? fencedMs(node)),
        remedy: ofPod ?? ofContainer ?? [remedy, isReached ? [] : WHEN_DEAD].flat().join("; "),
        files: FILES,
      },
    ];
  });
};

const WHEN_DEAD = "if it is down, odradek report --offline inspects its log.dirs";

/** When the active controller had its last request; null: it still has some, or does not know. */
function heardOf(id: number, quorum: ReportFacts["quorum"]): number | null {
  const { voters = [], observers = [], askedMs = 0 } = quorum ?? {};
  const heardMs = [...voters, ...observers].find((one) => one.id === id)?.fetchedAtMs;
  return heardMs === undefined || askedMs - heardMs < HEARD_MS ? null : heardMs;
}

/** Longer than an election takes. */
const SILENT_MS = 10_000;

/** Asked some time after the way of a client, when the last leader may have given up. */
export const quorum: Rule = (facts) => {
  const { quorum: told, way } = facts;
  if (told?.trouble !== undefined) {
    const { hop: subject, fault, remedy } = controllerFinding(told.trouble);
    // `unreachable` has told of it, or of what is before it.
    if (way?.controllerTrouble !== undefined || lostVotersOf(facts).size > 0) return [];
    if (way !== undefined && reachedOf(way.bootstraps) === undefined) return [];
    const files = ["cluster/quorum.json"];
    return [
      { severity: "error", subject, fault: `${fault}`, sinceMs: null, remedy: `${remedy}`, files },
    ];
  }
  const { voters = [], leaderId = -1 } = told ?? {};
  const newestMs = Math.max(...voters.map(({ fetchedAtMs = 0 }) => fetchedAtMs));
  const silent = voters.filter(
    ({ id, fetchedAtMs = 0 }) => id !== leaderId && newestMs - fetchedAtMs > SILENT_MS,
  );
  const spare = voters.length - silent.length - (Math.floor(voters.length / 2) + 1);
  const next = spare > 0 ? "" : ", and the quorum is lost if one more controller fails";
  const brokers = new Set(way?.nodes.map(({ node }) => node.id));
  return (
    silent
      // Those are told of by `unreachable`.
      .filter(({ id }) => !brokers.has(id))
      .map(({ id, fetchedAtMs = null }) => ({
        severity: spare > 0 ? "warning" : "error",
        subject: `controller ${id}`,
        fault: `it no longer fetches from the active controller${next}`,
        sinceMs: fetchedAtMs,
        remedy: `check that controller ${id} is running and can reach controller ${leaderId}`,
        files: ["cluster/quorum.json", `nodes/${id}/`],
      }))
  );
};
