// Cases for the rules about features, disks and unread state. rules_test.ts runs them.

import type { LinkStatus } from "@odradek/protocol/messages/odradek/mirrors";
import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import type { ManifestFile } from "../../diagnosis/facts/manifest.ts";
import { snapshotFacts } from "../../diagnosis/snapshot_facts.ts";
import { HEALTHY, NOW_MS, way } from "../../diagnosis/testing/healthy.ts";
import type { NodeVisit } from "../../doctor/way.ts";
import type { LogDirSnapshot } from "../../snapshot/snapshot.ts";
import { unresponsiveBroker } from "../../snapshot/unknown.ts";
import { brokerWith, snapshotWith, tieredLogDirs } from "../../testing/snapshots.ts";

/** A rule's code, what differs from a healthy cluster, and the only finding of that rule. */
export type RuleCase = readonly [code: string, facts: Partial<ReportFacts>, expected: RegExp];

function withLogDir(fields: Partial<LogDirSnapshot>): Partial<ReportFacts> {
  const logDirs = tieredLogDirs().map((one) => ({ ...one, ...fields }));
  return snapshotFacts(snapshotWith({ brokers: [brokerWith(1, { logDirs })] }));
}

function withFailure(fields: Partial<ManifestFile>): Partial<ReportFacts> {
  const file = { file: "groups/", source: "broker 1 at kafka:9091", bytes: 0, tookMs: 0 };
  return { manifest: { ...HEALTHY.manifest, files: [{ ...file, error: "timeout", ...fields }] } };
}

function withLink(fields: Partial<LinkStatus>): Partial<ReportFacts> {
  return { mirrors: [{ name: "old", partitions: [], problems: [], ...fields } as LinkStatus] };
}

const rejecting: NodeVisit[] = way.nodes.map(({ node, visit }) => {
  return { node, visit: { ...visit, deadEnd: "refused", told: undefined } };
});
const isolated = way.nodes.map((one) => ({ ...one, hasQuorum: one.node.id !== 2 }));
const offsets = { error: "INVALID_REPLICATION_FACTOR", why: "too few brokers" } as const;
const wanted = { offsets, named: undefined, isThere: false, isAutomatic: true };
const schedule = { intervalMs: 0, retentionMs: 0, nextId: 1, needsFullPoint: false, grace: null };
const status = { ...schedule, points: [], exceptions: [], running: null, problem: "AccessDenied" };

export const STATE_CASES: readonly RuleCase[] = [
  [
    "bootstrap",
    { way: { bootstraps: rejecting.slice(2).map(({ visit }) => visit), nodes: [] } },
    /^bootstrap kafka:9093: connection refused .* report --offline/,
  ],
  ["broker-without-quorum", { way: { ...way, nodes: isolated } }, /^node 2 .* active controller/],
  [
    "single-point-of-failure",
    { partitions: [{ topic: "t", partition: 0, leader: 2, replicas: [2], inSyncReplicas: [2] }] },
    /^partitions: the loss of node 2 would lose records/,
  ],
  ["unreachable-leader", { way: { ...way, nodes: rejecting } }, /\(t-0\) check node 1/],
  ["topic-creation", { way: { ...way, wanted } }, /^groups: __consumer_offsets cannot be created/],
  ["offline-log-dir", withLogDir({ isOnline: false }), /^node 1: log directory \/data failed/],
  ["disk-space", withLogDir({ usableBytes: 1e6 }), /^node 1: its disk is full/],
  ["tiering", { logDirs: new Map([["1", tieredLogDirs({ storeError: "503" })]]) }, /: 503/],
  ["backup", { backups: { status, readMs: NOW_MS } }, /No complete backup\. AccessDenied/],
  ["restore", { restores: [{ topic: "t", source: "point 1" }] }, /\(t\): the restore of point 1/],
  ["restore", { restores: [{ topic: "t", source: null }] }, /cannot read the configs of 1 topic/],
  [
    "unreadable-state",
    {
      extensions: [
        { resource: "topic", resourceName: "t", configName: "odradek.tiering.id", problem: "?" },
      ],
    },
    /odradek.tiering.id of topic t: .* offline.*odradek configs alter/,
  ],
  [
    "old-voter",
    { compatibility: [1, 9].map((id) => ({ id, problem: `Controller ${id} is old` })) },
    /^controllers: Controller 1 is old.*restart node 1/,
  ],
  [
    "rejected-producers",
    { rejections: [1, 2].map((broker) => ({ broker, limit: "odradek.producer.states.max" })) },
    /^odradek.producer.states.max: 2 brokers \(1, 2\) rejected new producers/,
  ],
  [
    "authentication",
    { authentication: [{ broker: 2, listener: "A", isFailing: true, message: "m", remedy: "r" }] },
    /^node 2: m.* the node's log has the cause/,
  ],
  ["mirror", withLink({ isPaused: true }), /^mirrors: Link old is paused/],
  ["fenced-topic", { fences: ["orders"] }, /^mirrors: .* producers of 1 topic \(orders\)/],
  ["hidden-topics", { unknown: [unresponsiveBroker(2)] }, /^brokers: Broker 2 does not respond/],
  ["not-checked", withFailure({ file: "features/", subjects: ["mirrors"] }), /^mirrors: timeout/],
  ["unread-details", withFailure({}), /^groups: timeout .* broker 1 at/],
  [
    "unread-groups",
    { groups: HEALTHY.groups.map((one) => ({ ...one, offsets: null })) },
    /the offsets of 1 group \(g\) could not be read/,
  ],
];
