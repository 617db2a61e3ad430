// Conditions under which no node should be replaced, in either direction.

import { type ClusterSnapshot, brokerOf, partitionName } from "../snapshot/snapshot.ts";
import { counted, nodeNames } from "../texts.ts";
import type { MigrationFacts } from "./facts.ts";
import type { MigrationFinding } from "./finding.ts";

export function healthFindings(facts: MigrationFacts): MigrationFinding[] {
  const { snapshot } = facts;
  return [
    ...downBrokers(facts),
    ...quorumFindings(snapshot),
    ...hiddenTopics(snapshot),
    ...partitionFindings(snapshot),
    ...directoryFindings(snapshot),
  ];
}

function downBrokers({ snapshot, nodes }: MigrationFacts): MigrationFinding[] {
  return nodes
    .filter(({ roles, software }) => roles.includes("broker") && software === null)
    .map(({ id }) => {
      const isFenced = (brokerOf(snapshot, id)?.state ?? "fenced") === "fenced";
      return {
        code: "node-down",
        nodes: [],
        message: `Broker ${id} ${isFenced ? "is fenced" : "does not respond"}`,
        remedy: "Start it, or unregister it if it is permanently gone",
      };
    });
}

function quorumFindings({ quorum }: ClusterSnapshot): MigrationFinding[] {
  if (quorum === null) {
    const remedy = "Start a majority of the controllers";
    return [{ code: "no-quorum", nodes: [], message: "No active controller responds", remedy }];
  }
  const lagging = quorum.voters.filter(({ isCaughtUp }) => !isCaughtUp).map(({ id }) => id);
  if (lagging.length === 0) return [];
  const message = `Not all voters have caught up with the active controller: ${nodeNames(lagging)}`;
  const remedy = "Start them, and wait until `odradek quorum describe --replication` shows no lag";
  return [{ code: "voter-lag", nodes: [], message, remedy }];
}

function hiddenTopics({ unknown = [] }: ClusterSnapshot): MigrationFinding[] {
  const remedy = "Run the command as a user who may describe all topics and their configs";
  return unknown
    .filter(({ cause }) => cause === "permission")
    .map(({ message }) => ({ code: "hidden-topics", nodes: [], message, remedy }));
}

function partitionFindings({ partitions }: ClusterSnapshot): MigrationFinding[] {
  const moving = partitions.filter(({ adding, removing }) => adding.length + removing.length > 0);
  const behind = partitions.filter(
    ({ leader, replicas, adding, isr }) =>
      leader === null || replicas.some((id) => !isr.includes(id) && !adding.includes(id)),
  );
  const findings: MigrationFinding[] = [];
  if (behind.length > 0) {
    findings.push({
      code: "under-replicated",
      nodes: [],
      message: `Replicas are out of sync in ${counted("partition", behind.map(partitionName))}`,
      remedy: "Wait until all replicas have rejoined the ISR",
    });
  }
  if (moving.length > 0) {
    const names = moving.map(partitionName);
    findings.push({
      code: "reassignment",
      nodes: [],
      message: `A reassignment is in progress for ${counted("partition", names)}`,
      remedy: "Wait for it, or cancel it with `odradek reassign-partitions --cancel`",
    });
  }
  return findings;
}

function directoryFindings({ brokers }: ClusterSnapshot): MigrationFinding[] {
  return brokers.flatMap(({ id, logDirs }) =>
    logDirs.flatMap(({ path, isOnline, replicas }): MigrationFinding[] => {
      if (!isOnline) {
        const message = `Log directory ${path} of broker ${id} is offline`;
        const remedy = "Repair or replace the disk, and restart the broker";
        return [{ code: "offline-log-dir", nodes: [], message, remedy }];
      }
      const future = replicas.filter(({ isFuture }) => isFuture).map(partitionName);
      if (future.length === 0) return [];
      const message = `A move to ${path} is in progress for ${counted("replica", future)}`;
      const remedy = "Let it finish before you replace the node";
      return [{ code: "future-replica", nodes: [id], message, remedy }];
    }),
  );
}
