// What a report of a healthy cluster of three nodes tells.

import { keyOf } from "@odradek/base";
import { lagAt } from "../../groups/lag.ts";
import type { Way } from "../../doctor/way.ts";
import type { ReportFacts } from "../facts/facts.ts";
import type { NodeFacts } from "../facts/nodes.ts";

export const NOW_MS = Date.parse("2026-12-23T04:00:00Z");
export const at = (agoMs: number): string => new Date(NOW_MS - agoMs).toISOString();

const address = (id: number) => ({ host: "kafka", port: 9090 + id });
const brokers = [1, 2, 3].map((id) => ({ id, ...address(id), isFenced: false }));
const visit = (id: number) => ({
  address: address(id),
  deadEnd: undefined,
  why: "",
  isMeant: true,
  told: { clusterId: "A", nodes: brokers },
});
export const way: Way = {
  bootstraps: [visit(1)],
  nodes: brokers.map((node) => ({ node, visit: visit(node.id) })),
};

export const node = (id: number, some: Partial<NodeFacts> = {}): NodeFacts => ({
  id: `${id}`,
  isLive: true,
  runs: [],
  volumes: [{ path: "/data", totalBytes: 1e12, usableBytes: 5e11 }],
  openFilesMax: 100_000,
  clock: { aheadMs: 3, errorMs: 2 },
  certificates: [{ listener: "SSL", notAfterMs: NOW_MS + 1e11 }],
  damaged: [],
  strays: [],
  lossMarks: [],
  ...some,
});

export const partition = { topic: "t", partition: 0, leader: 1, replicas: [1, 2, 3] } as const;
const group = { look: 1, atMs: NOW_MS, groupId: "g", state: "Stable" } as const;
const ENDS = new Map([[keyOf({ topic: "t", partition: 0 }), { start: 0, end: 9 }]]);
export const offset = (value: number) => [lagAt({ topic: "t", partition: 0, offset: value }, ENDS)];

export const HEALTHY: ReportFacts = {
  manifest: {
    version: 1,
    odradek: "0.1.0",
    createdMs: NOW_MS,
    tookMs: 1,
    secrets: "hidden",
    servers: "kafka:9091",
    files: [],
  },
  way,
  quorum: {
    askedMs: NOW_MS,
    leaderId: 1,
    voters: [1, 2, 3].map((id) => ({
      id,
      endOffset: 9,
      fetchedAtMs: NOW_MS - 2500 * (id - 1),
      caughtUpAtMs: NOW_MS,
    })),
    observers: [],
  },
  partitions: [{ ...partition, inSyncReplicas: [1, 2, 3] }],
  moving: [],
  mirrors: [],
  restores: [],
  offsets: [{ topic: "t", partition: 0, start: 0, highWatermark: 9, lastStable: 9 }],
  groups: [
    { ...group, members: [{ clientId: "c", host: "/h" }], offsets: offset(5) },
    { ...group, look: 2, members: [{ clientId: "c", host: "/h" }], offsets: offset(7) },
  ],
  transactions: [],
  brokerSettings: new Map(
    brokers.map(({ id }) => [
      `${id}`,
      [
        { name: "node.id", value: `${id}`, source: "file" },
        { name: "message.max.bytes", value: "500", source: "file" },
      ],
    ]),
  ),
  topicSettings: new Map([["t", [{ name: "min.insync.replicas", value: "2", source: "topic" }]]]),
  logDirs: new Map(),
  nodes: new Map(brokers.map(({ id }) => [`${id}`, node(id)])),
  platformRuns: new Map(),
  logged: [],
  samples: [],
  kubernetes: { pods: [], resources: [], warnings: [], certificates: [] },
  containers: [],
  changes: {
    leaderLost: new Map([["id 0", NOW_MS - 60_000]]),
    inSync: new Map(),
    fenced: new Map(),
  },
};
