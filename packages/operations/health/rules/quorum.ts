// Rules about the controller quorum, and about the brokers' connections to it.

import type { ToldReplica } from "../../diagnosis/facts/facts.ts";
import { CONTROLLERS_DENIED } from "../../doctor/visit.ts";
import { VOTER_LAG_MS_MAX } from "../../snapshot/read.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { nodeSubject } from "./connections.ts";
import { lostVotersOf } from "./voters.ts";

/** Longer than an election takes. */
const SILENT_MS = 10_000;
const QUORUM_KEYS = "controller.quorum.voters or controller.quorum.bootstrap.servers";

/** `quorum` is read after `way`, so it overrides a failure there. */
export const noQuorum: Rule = (facts) => {
  const { way, quorum } = facts;
  const cause = way?.controllerTrouble ?? quorum?.trouble;
  if (cause === undefined || cause === CONTROLLERS_DENIED || (quorum?.leaderId ?? -1) >= 0)
    return [];
  // These rules name a more specific cause.
  if (lostVotersOf(facts).size > 0 || isolatedBrokers(facts).length > 0) return [];
  return [
    {
      severity: "error",
      subject: "controllers",
      message: `the brokers cannot reach an active controller: ${cause}`,
      remedy:
        "check that a majority of the controllers is running, and that the brokers' " +
        `${QUORUM_KEYS} lists their addresses`,
      files: ["cluster/nodes.json", "cluster/quorum.json"],
    },
  ];
};

/** Such a broker never learns that it is fenced, and keeps serving its last metadata. */
export const isolatedBrokers: Rule = ({ way }) => {
  if (!way?.nodes.some(({ hasQuorum }) => hasQuorum)) return [];
  return way.nodes
    .filter(({ hasQuorum }) => hasQuorum === false)
    .map(({ node }) => ({
      severity: "error",
      subject: nodeSubject(node),
      message: "unlike other brokers, it cannot reach an active controller: its metadata is stale",
      remedy: `check its network path to the controllers, and its ${QUORUM_KEYS}`,
      files: ["cluster/nodes.json", `nodes/${node.id}/log/`],
    }));
};

export const laggingVoters: Rule = ({ quorum, way }) => {
  const { voters = [], leaderId = -1 } = quorum ?? {};
  const behind = (time: "fetchedAtMs" | "caughtUpAtMs", msMax: number): ToldReplica[] => {
    const nowMs = Math.max(0, ...voters.map((one) => one[time] ?? 0));
    return voters.filter((one) => one.id !== leaderId && nowMs - (one[time] ?? -Infinity) > msMax);
  };
  const silent = behind("fetchedAtMs", SILENT_MS);
  const hasSpare = voters.length - silent.length > Math.floor(voters.length / 2) + 1;
  const risk = hasSpare ? "" : ", and the quorum is lost if one more controller fails";
  return behind("caughtUpAtMs", VOTER_LAG_MS_MAX).map((voter): FindingFields => {
    const { id, fetchedAtMs = null, caughtUpAtMs = null } = voter;
    const isSilent = silent.includes(voter);
    // A combined node that is down is already an error as a broker.
    const isBroker = way?.nodes.some(({ node }) => node.id === id);
    return {
      severity: isSilent && !hasSpare && !isBroker ? "error" : "warning",
      subject: `controller ${id}`,
      message: isSilent
        ? `it no longer fetches from the active controller${risk}`
        : "it has not caught up with the active controller",
      sinceMs: isSilent ? fetchedAtMs : caughtUpAtMs,
      remedy: `check that controller ${id} is running and can reach controller ${leaderId}`,
      files: ["cluster/quorum.json", `nodes/${id}/`],
    };
  });
};
