// Rules about tiering, backups, restores and mirrors. They use the verdicts of each feature's own
// status command, so the two cannot disagree.

import { unreadableMessage, unreadableRemedy } from "@odradek/metadata/extensions/messages";
import { COMMANDS, quoted } from "../../commands.ts";
import { backupHealth, graceText } from "../../backup/health.ts";
import { linkHealth } from "../../mirroring/health.ts";
import { counted } from "../../texts.ts";
import { tieredPartitions, tieringProblems } from "../../tiered/problems.ts";
import type { Rule } from "../rule.ts";

export const stuckUploads: Rule = ({ logDirs }) => tieringProblems(tieredPartitions(logDirs));

export const unhealthyBackups: Rule = ({ backups }) => {
  if (!backups) return [];
  const { state, summary, problem } = backupHealth(backups.status, backups.readMs);
  const common = { subject: "backups", files: ["features/backups.json"] };
  const { grace } = backups.status;
  if (state === "ok" && grace) {
    const remedy = "if that is a mistake, correct odradek.backup.retention.ms before then";
    return [{ ...common, severity: "warning", message: graceText(backups.status), remedy }];
  }
  if (state === "ok") return [];
  if (state === "none" && problem === undefined) {
    return [
      {
        ...common,
        severity: "warning",
        message: summary,
        remedy: `run ${quoted(COMMANDS.createBackup())}`,
      },
    ];
  }
  const message = problem === undefined ? summary : `${summary}. ${problem}`;
  const remedy = `${quoted(COMMANDS.listBackups())} shows the points and the progress`;
  return [{ ...common, severity: "error", message, remedy }];
};

/** Such topics have leaders, but reject all clients. */
export const incompleteRestores: Rule = (facts) => [...closedTopics(facts), ...pausedTopics(facts)];

const pausedTopics: Rule = ({ backups }) =>
  (backups?.pausedTopics ?? []).map((topic) => ({
    subject: "restores",
    files: ["features/backups.json"],
    severity: "error",
    message: `producers cannot write to topic ${topic}: a restore is saving it, to replace it`,
    remedy: "if odradek restore has stopped, run it again, or wait five minutes",
  }));

const closedTopics: Rule = ({ restores = [] }) =>
  Array.from(
    Map.groupBy(restores, ({ source }) => source),
    ([source, some]) => {
      const topics = counted(
        "topic",
        some.map(({ topic }) => topic),
      );
      const common = { subject: "restores", files: ["features/restores.json"] };
      if (source === null) {
        const message = `cannot read the configs of ${topics}`;
        const remedy = "check that this user has DescribeConfigs on them";
        return { ...common, severity: "unknown", message, remedy };
      }
      return {
        ...common,
        severity: "error",
        message: `clients cannot use ${topics}: the restore of ${source} is incomplete`,
        remedy:
          "if odradek restore has stopped, run it again with that --point, or delete the topics",
      };
    },
  );

export const unreadableExtensions: Rule = ({ extensions }) =>
  (extensions ?? []).map(({ problem = "", configName: key, ...owner }) => ({
    severity: "error",
    subject: "metadata",
    message: unreadableMessage({ ...owner, key, problem }),
    remedy: unreadableRemedy({ ...owner, key }),
    files: ["features/extensions.json"],
  }));

/** A controller stays registered after its removal from the quorum, and is harmless then. */
export const oldVoters: Rule = ({ compatibility, quorum }) =>
  (compatibility ?? [])
    .filter(({ id }) => quorum?.voters?.some((voter) => voter.id === id))
    .map(({ id, problem }) => ({
      severity: "error",
      subject: "controllers",
      message: problem,
      remedy: `restart node ${id} with this release, or remove it from the quorum`,
      files: ["features/compatibility.json"],
    }));

export const fencedTopics: Rule = ({ fences = [] }) => {
  if (fences.length === 0) return [];
  const message = `a switch or a resync has fenced the producers of ${counted("topic", fences)}`;
  const remedy =
    "unless it still runs, repeat odradek mirror reverse, or run odradek mirror unfence";
  const files = ["features/fences.json"];
  return [{ severity: "error", subject: "mirrors", message, remedy, files }];
};

export const unhealthyMirrors: Rule = ({ mirrors = [] }) =>
  mirrors
    .map(linkHealth)
    .filter(({ state }) => state !== "ok")
    .map(({ name, state, summary }) => ({
      severity: state === "halted" || state === "failing" ? "error" : "warning",
      subject: "mirrors",
      message: summary,
      remedy: `see ${quoted(COMMANDS.mirrorStatus(name))}, and docs/operate/mirroring.md`,
      files: ["features/mirrors.json"],
    }));
