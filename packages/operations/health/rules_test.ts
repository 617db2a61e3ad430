// Each rule finds what it is there for, and nothing in a healthy cluster.

import { uuidOf } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { NodeVisit } from "../doctor/way.ts";
import type { DeadEnd } from "../doctor/visit.ts";
import type { ContainerFacts } from "../diagnosis/facts/containers.ts";
import { type RuleCase, STATE_CASES } from "./testing/state_cases.ts";
import { findingsOf, HEALTH_RULES } from "./rules.ts";
import { at, HEALTHY, node, NOW_MS, offset, partition, way } from "../diagnosis/testing/healthy.ts";
import { logged, run } from "../diagnosis/testing/logs.ts";

const test = suite("health rules");

const ruleOf = (name: string) => HEALTH_RULES.find(({ code }) => code === name)?.check;

const started = { level: "info", time: at(9e5), msg: "odradek 2 ready in 9 ms" };
const served = { ...started, msg: "odradek 2 ready in 9 ms on :9092" };
const stopping = { level: "info", time: at(6e5), msg: "odradek 2 stops: it received SIGTERM" };
const failed = { level: "fatal", time: at(6e5), msg: "The node exits: no space left" };
const pod = { name: "p", phase: "Running", isReady: true, sinceMs: 5, problems: [], restarts: 0 };

const noLeader = { askedMs: NOW_MS, trouble: "None of them leads" };
const voters = new Map([["3", node(3, { voters: 3 })]]);
const ofReplica = (text: string) => logged(`Replica ${text}`, 5);
const lostVoter = (id: number, agoMs: number) =>
  logged(`Node ${id} has a different directory id than the voter with its node id`, agoMs);

const refused = (user: string, agoMs: number) =>
  logged(
    "Connection from 10.0.0.7 on CLIENTS: " +
      `failed authentication: user ${JSON.stringify(user)}: ` +
      "Authentication failed due to invalid credentials with SASL mechanism SCRAM-SHA-512",
    agoMs,
  );

const denied = (operation: string, agoMs: number) =>
  logged(
    `Principal = User:eve is Denied operation = ${operation} from host = 10.0.0.7 on resource = ` +
      "Topic:LITERAL:t for request = Produce with resourceRefCount = 1 based on rule DefaultDeny",
    agoMs,
  );

const oldCertificate = {
  level: "error",
  time: at(6e5),
  msg: "Listener SSL keeps old TLS material and will retry: the certificate does not name DNS:a",
};

const inPod = ({ node, visit }: NodeVisit, deadEnd: DeadEnd): NodeVisit => {
  const host = "p.headless.n.svc";
  const address = { host, port: 9092 };
  return { node: { ...node, ...address }, visit: { ...visit, address, deadEnd } };
};

const CASES: readonly RuleCase[] = [
  ...STATE_CASES,
  [
    "node-down",
    {
      way: {
        ...way,
        nodes: way.nodes.map((one) =>
          one.node.id === 2
            ? { node: { ...one.node, isFenced: true }, visit: { ...one.visit, deadEnd: "refused" } }
            : one,
        ),
      },
    },
    /^node 2 at kafka:9092: fenced.*since 2026-12-23T03:59:57.500Z start node 2/,
  ],
  ...(
    [
      [
        [{ ...pod, isReady: false }],
        "refused",
        /^node 2 at p\..*: kubectl logs p shows what it is waiting/,
      ],
      [[pod], "refused", /^node 2 at p\..* pod p is ready: check whether a NetworkPolicy/],
      [
        [{ ...pod, name: "q" }],
        "refused",
        /^node 2 at p\..* check that its pod exists and is ready/,
      ],
      [
        [pod],
        "turned away",
        /^node 2 at p\..* the report authenticates with a pod's node credentials/,
      ],
    ] as const
  ).map(
    ([pods, deadEnd, expected]) =>
      [
        "node-down",
        {
          way: {
            ...way,
            nodes: way.nodes.map((one) => (one.node.id === 2 ? inPod(one, deadEnd) : one)),
          },
          kubernetes: { ...HEALTHY.kubernetes, pods },
        },
        expected,
      ] as const,
  ),
  [
    "lost-voters",
    {
      quorum: noLeader,
      logged: [lostVoter(1, 9e5), lostVoter(1, 2e4), lostVoter(2, 1e4)],
      nodes: voters,
    },
    /^controllers: there is no active controller, and nodes 1 and 2 .*2 of 3 .*:40.000Z restore/,
  ],
  [
    "lost-voters",
    { quorum: noLeader, logged: [lostVoter(1, 1e4), lostVoter(2, 1e4)], nodes: voters },
    /odradek quorum recover/,
  ],
  [
    "lost-voters",
    { quorum: noLeader, logged: [lostVoter(2, 1e4)], nodes: voters },
    /^controllers: there is no active .* node 2 restarted .*\(1 of 3 voters\).* start the other/,
  ],
  [
    "no-quorum",
    { quorum: { askedMs: NOW_MS, trouble: "None of them leads" } },
    /^controllers: the brokers cannot reach an active controller: None of them leads check that/,
  ],
  [
    "voter-lag",
    {
      way: undefined,
      quorum: {
        askedMs: NOW_MS,
        leaderId: 1,
        voters: [1, 2, 3].map((id) => ({
          id,
          endOffset: 9,
          fetchedAtMs: id === 3 ? 5 : NOW_MS,
          caughtUpAtMs: id === 3 ? 5 : NOW_MS,
        })),
        observers: [],
      },
    },
    /^controller 3: it no longer fetches from the active controller, and the quorum is lost if/,
  ],
  [
    "unclean-exit",
    { nodes: new Map([["2", node(2, { isLive: false, runs: run(false, started, failed) })]]) },
    /^node 2: it exited with an error: no space left since 2026-12-23T03:50:00.000Z/,
  ],
  [
    "unclean-exit",
    { nodes: new Map([["2", node(2, { isLive: false, runs: run(false, started) })]]) },
    /^node 2: it exited without logging a shutdown; it was probably killed since 2026-12-23T03:45/,
  ],
  [
    "unclean-exit",
    {
      nodes: new Map([
        ["2", node(2, { runs: [...run(false, started, stopping), ...run(true, started)] })],
      ]),
    },
    /^node 2: its previous run exited during shutdown: .* a minute for shutdown: terminationGrace/,
  ],
  [
    "logged-error",
    { nodes: new Map([["2", node(2, { runs: run(true, { ...failed, level: "error" }) })]]) },
    /^node 2: an error in the last 10 min of its log, most recently: no space left/,
  ],
  [
    "logged-error",
    {
      platformRuns: new Map(run(true, started, oldCertificate).map((one) => ["pod orders-0", one])),
    },
    /^pod orders-0: an error .* Listener SSL keeps old TLS material .* fix the reported error/,
  ],
  [
    "logged-error",
    {
      nodes: new Map([["2", node(2, { runs: run(true, oldCertificate) })]]),
      platformRuns: new Map(run(true, started, oldCertificate).map((one) => ["pod orders-2", one])),
    },
    /^node 2: an error /,
  ],
  [
    "volume",
    {
      nodes: new Map([
        ["2", node(2, { volumes: [{ path: "/d", totalBytes: 1e9, usableBytes: 1e7 }] })],
      ]),
    },
    /^node 2: its disk is full: 9\.5 MB \(1 %\) left on the volume of \/d/,
  ],
  [
    "volume",
    { nodes: new Map([["2", node(2, { volumes: [{ path: "/d", error: "EIO" }] })]]) },
    /^node 2: log directory \/d failed: EIO/,
  ],
  [
    "damaged-log",
    {
      nodes: new Map([
        ["2", node(2, { damaged: [{ replica: "t-0", problem: "torn", file: "f" }] })],
      ]),
    },
    /^node 2: 1 log \(t-0\) damaged; the first: torn restart it/,
  ],
  [
    "volume",
    {
      nodes: new Map([
        ["2", node(2, { volumes: [{ path: "/d", totalBytes: 1e8, usableBytes: 4e6 }] })],
      ]),
    },
    /^node 2: its disk is full/,
  ],
  [
    "corrupt-replica",
    {
      logged: [
        logged("Fetches of t-0 fail with CORRUPT_MESSAGE: Cannot read offset 20", 5),
        logged("Fetches of u-0 fail with CORRUPT_MESSAGE: Cannot read offset 20", 6),
        logged('Repaired segment "/d/u-0/0.log" of u-0: copied 1 batch', 7),
        logged('Segment "/d/v-0/0.log" of v-0 is damaged: 1 batch has a wrong CRC', 8),
        logged('Segment "/d/v-0/9.log" of v-0 is damaged: 1 batch has a wrong CRC', 9),
        logged('Repaired segment "/d/v-0/9.log" of v-0: copied 1 batch', 10),
      ],
    },
    /node 3.*damage in 2 replicas \(t-0, v-0\) has not been repaired/,
  ],
  [
    "truncated-replica",
    { logged: [logged("Replica t-0 was truncated to offset 3, below its high watermark 9", 5)] },
    /node 3.*committed records were truncated from 1 replica \(t-0\)/,
  ],
  [
    "lost-records",
    {
      partitions: HEALTHY.partitions.map((one) => ({ ...one, topicId: uuidOf(1) })),
      nodes: new Map([
        [
          "2",
          node(2, {
            lossMarks: [
              `${uuidOf(2)}.0`,
              ...["0.30-", "0", "0.10-20"].map((end) => `${uuidOf(1)}.${end}`),
            ].map((end) => ({
              path: "/data",
              name: `.odradek_lost.${end}`,
            })),
          }),
        ],
      ]),
    },
    /^node 2: 1 partition \(t-0 at offsets 10 to 19 and from 30\) .* \/data\/\.odradek_lost\.\* on/,
  ],
  [
    "incomplete-replica",
    { logged: ["t-0 starts empty: ", "t-1 starts shortened: "].map(ofReplica) },
    /2 replicas \(t-0, t-1\) started empty or truncated/,
  ],
  [
    "withheld-replica",
    { logged: ["t-0 is withheld", "t-1 is withheld", "t-0 is no longer withheld"].map(ofReplica) },
    /1 replica \(t-1\) may lack records/,
  ],
  [
    "stray-directory",
    { nodes: new Map([["2", node(2, { strays: ["t-0.ab-stray"] })]]) },
    /^node 2: it set aside stray logs .* cluster metadata: 1 log \(t-0\.ab-stray\) if topics/,
  ],
  [
    "last-replica",
    {
      lastMetadata: {
        node: "1",
        partitions: [0, 1].map((partition) => ({
          topic: "t",
          partition,
          replicas: [1, 2, 3],
          isr: partition === 0 ? [3] : [1, 3],
        })),
      },
    },
    /^node 3: only it has all committed records of 1 partition \(t-0\)/,
  ],
  [
    "clock-skew",
    {
      nodes: new Map(
        [1, 2, 3].map((id) => [
          `${id}`,
          node(id, { clock: { aheadMs: id === 2 ? 9e4 : 5, errorMs: 2 } }),
        ]),
      ),
    },
    /^node 2: its clock is 90 s ahead/,
  ],
  [
    "file-limit",
    { nodes: new Map([["2", node(2, { openFilesMax: 1024 })]]) },
    /^node 2: its file descriptor limit is only 1024/,
  ],
  [
    "offline-partition",
    {
      partitions: [
        { topic: "t", topicId: "id", partition: 0, replicas: [1, 2, 3], inSyncReplicas: [3] },
      ],
    },
    /^partitions: 1 partition \(t-0\) without a leader: .* since 2026-12-23T03:59:00.000Z start/,
  ],
  [
    "under-min-isr",
    { partitions: [{ ...partition, inSyncReplicas: [1] }] },
    /^topic t: writes with acks=all are rejected in 1 partition \(t-0\): .* why nodes 2 and 3/,
  ],
  [
    "under-replicated",
    { partitions: [{ ...partition, inSyncReplicas: [1, 2] }] },
    /^partitions: node 3 fell out of the ISR of 1 partition \(t-0\)/,
  ],
  [
    "stuck-group",
    {
      groups: HEALTHY.groups.map((one) => ({ ...one, offsets: offset(5) })),
    },
    /^group g: it has members but has not committed .* a lag of 4 records in 1 partition/,
  ],
  [
    "stuck-group",
    { groups: HEALTHY.groups.map((one) => ({ ...one, state: "PreparingRebalance" })) },
    /^group g: it has been rebalancing/,
  ],
  [
    "stuck-group",
    { groups: HEALTHY.groups.map((one) => ({ ...one, state: "Reconciling" })) },
    /^group g: it has been rebalancing .* the partitions that move are paused/,
  ],
  [
    "stuck-group",
    { groups: HEALTHY.groups.map((one) => ({ ...one, state: "NotReady" })) },
    /^group g: it has not been ready .* a source or internal topic is missing/,
  ],
  [
    "hanging-transaction",
    {
      offsets: [
        {
          topic: "t",
          partition: 0,
          start: 0,
          highWatermark: 9,
          lastStable: 4,
          transactions: [
            { producerId: 7, producerEpoch: 0, transactionStart: 4, lastTimestamp: NOW_MS - 36e5 },
          ],
        },
      ],
    },
    /^partition t-0: hanging transaction: .* offset 4 since .* --partition 0 --start-offset 4`$/,
  ],
  [
    "overdue-transaction",
    {
      transactions: [
        {
          transactionalId: "pay",
          coordinator: 1,
          producerId: 7,
          producerEpoch: 0,
          state: "Ongoing",
          timeoutMs: 60_000,
          startedMs: NOW_MS - 36e5,
          partitions: [],
        },
      ],
    },
    /^transaction pay: it has been open for 60 min, and its timeout is 60 s/,
  ],
  [
    "failed-authentication",
    { logged: [refused("alice", 9e4), refused("alice", 6e4), refused("alice", 3e4)] },
    /^user "alice": about 3 authentications from 1 host \(10\.0\.0\.7\) failed.* since .*:30.000Z/,
  ],
  [
    "failed-authentication",
    { logged: [{ ...refused("al;ice", 9e4), count: 5 }], scramUsers: new Map() },
    /^user "al;ice": .* the user does not exist: `odradek configs alter --user 'al;ice' 'SCRAM/,
  ],
  [
    "failed-authentication",
    {
      logged: [{ ...refused("alice", 9e4), count: 5 }],
      scramUsers: new Map([["alice", ["SCRAM-SHA-256"]]]),
    },
    /^user "alice": .* credentials for SCRAM-SHA-256 only, not for SCRAM-SHA-512: `odradek/,
  ],
  [
    "failed-authentication",
    {
      logged: [{ ...refused("alice", 9e4), file: "nodes/2/log/current.log" }],
      nodes: new Map([["2", node(2, { refusedLogins: 6, runs: run(true, served) })]]),
    },
    /^user "alice": about 6 authentications/,
  ],
  [
    "failed-authentication",
    { logged: ["a", "b", "c", "d"].map((user) => refused(user, 9e4)) },
    /^client 10\.0\.0\.7: about 4 authentications of 4 users \("a", "b", "c", "d"\) failed/,
  ],
  [
    "cleanup-disabled",
    {
      brokerSettings: new Map([
        ["1", [{ name: "odradek.log.cleanup.enable", value: "false", source: "file" }]],
      ]),
    },
    /^broker 1: retention and compaction are off/,
  ],
  [
    "tiny-message-limit",
    {
      brokerSettings: new Map([
        ["1", [{ name: "message.max.bytes", value: "10", source: "file" }]],
      ]),
    },
    /^broker 1: with message\.max\.bytes=10, in bytes, it rejects nearly all records/,
  ],
  [
    "guard-exemption",
    {
      brokerSettings: new Map([
        ["1", [{ name: "odradek.guards.exempt", value: "_schemas", source: "file" }]],
      ]),
    },
    /^odradek\.guards\.exempt: no guard or topic policy protects _schemas/,
  ],
  [
    "config-drift",
    {
      brokerSettings: new Map(
        [500, 500, 600].map((value, i) => [
          `${i + 1}`,
          [
            { name: "message.max.bytes", value: `${value}`, source: "file" },
            // Only controllers join the quorum.
            { name: "controller.quorum.auto.join.enable", value: `${i < 1}`, source: "file" },
            { name: "odradek.audit.log.dir", value: `/audit/${i}`, source: "file" },
            // A decommission is in progress.
            { name: "cordoned.log.dirs", value: i < 2 ? "" : "*", source: "file" },
            { name: "odradek.console.listener", value: `:${9480 + i}`, source: "file" },
          ],
        ]),
      ),
    },
    /^message\.max\.bytes: it differs between brokers: 500 on 1, 2; 600 on 3/,
  ],
  [
    "pod",
    {
      kubernetes: {
        ...HEALTHY.kubernetes,
        pods: [{ ...pod, isReady: false, problems: ["CrashLoopBackOff"] }],
      },
    },
    /^pod p: not ready \(Running\): CrashLoopBackOff since 1970/,
  ],
  [
    "pod",
    {
      kubernetes: {
        ...HEALTHY.kubernetes,
        pods: [{ ...pod, isReady: false, lastWords: "No TLS with b" }],
      },
    },
    /^pod p: not ready \(Running\): its log ends with: No TLS with b since 1970/,
  ],
  [
    "pod",
    {
      kubernetes: {
        ...HEALTHY.kubernetes,
        pods: [
          {
            ...pod,
            isReady: false,
            problems: ["Unschedulable: pod has unbound immediate PersistentVolumeClaims"],
          },
        ],
      },
    },
    /^pod p: not ready .* check that its PersistentVolumeClaims are bound/,
  ],
  [
    "pod",
    {
      kubernetes: {
        ...HEALTHY.kubernetes,
        pods: [{ ...pod, phase: "Pending", isReady: false }],
        warnings: ["q", "p"].map((name) => ({
          object: `Pod ${name}`,
          reason: "FailedMount",
          message: `MountVolume.SetUp failed for volume "tls" : secret "of-${name}" not found`,
          count: 1,
          lastMs: NOW_MS,
        })),
      },
    },
    /^pod p: not ready \(Pending\): .* secret "of-p" not found since 1970.* create it, or/,
  ],
  [
    "pod",
    {
      kubernetes: {
        ...HEALTHY.kubernetes,
        pods: [
          {
            ...pod,
            restarts: 2,
            lastEnd: { reason: "OOMKilled", exitCode: 137, atMs: NOW_MS - 5 },
          },
        ],
      },
    },
    /^pod p: it was restarted 2 times: OOMKilled, exit status 137 since .* raise its memory limit/,
  ],
  [
    "container",
    {
      containers: [
        {
          ...{ name: "c", isNode: true, finishedAt: at(5), environment: [] },
          ...{ status: "exited", exitCode: 137, isOutOfMemory: true },
        } as unknown as ContainerFacts,
      ],
    },
    /^container c: it has exited: it needed more memory than .*\(mem_limit\), then docker start c/,
  ],
  [
    "throttled-client",
    {
      samples: [3000, 7600].map((value, i) => ({
        ...{ node: `${i}`, name: "kafka_server_produce_throttle_time", grown: 0, value },
        labels: { user: "", client_id: "etl" },
      })),
    },
    /^client etl: it writes more than its quota allows, and is throttled by 8 s .* producer_byte_r/,
  ],
  [
    "rejected-writes",
    {
      samples: [
        "odradek_rejected_produce_requests_total",
        "kafka_server_brokertopicmetrics_bytesrejected_total",
      ].map((name) => ({
        ...{ node: "1", name, value: 9, grown: 5 },
        labels: { topic: "t" },
      })),
    },
    /^topic t: 5 writes were rejected within ten seconds: their batches are larger .* max\.me/,
  ],
  [
    "rejected-writes",
    {
      samples: [
        {
          ...{ node: "1", name: "odradek_rejected_produce_requests_total", value: 9, grown: 4 },
          labels: { topic: "t" },
        },
      ],
    },
    /^topic t: 4 writes were rejected/,
  ],
  [
    "client-limit",
    { logged: [{ ...logged("Closing a connection", 5), count: 7, bound: "max.connections" }] },
    /^max\.connections: clients reached this limit about 7 times .* recently: Closing a connection/,
  ],
  [
    "denied-client",
    { logged: [denied("READ", 4), denied("WRITE", 3), denied("WRITE", 2)] },
    /^User:eve: about 3 requests.* 2 permissions.*Topic t\) .*:eve --operation WRITE --topic t`$/,
  ],
  [
    "kubernetes-resource",
    {
      kubernetes: {
        ...HEALTHY.kubernetes,
        resources: [{ name: "Kafka k", problem: "InvalidConfig: no", sinceMs: null }],
      },
    },
    /^Kafka k: InvalidConfig: no/,
  ],
  [
    "certificate",
    { nodes: new Map([["2", node(2, { certificates: [{ listener: "SSL", notAfterMs: 5 }] })]]) },
    /^node 2: the certificate of listener SSL expired on 1970-01-01 since 1970/,
  ],
  [
    "certificate",
    {
      kubernetes: {
        ...HEALTHY.kubernetes,
        certificates: [{ secret: "s", subject: "CN=a", notAfterMs: NOW_MS + 864e5 }],
      },
    },
    /^secret s: the certificate of CN=a expires on 2026-12-24/,
  ],
];

test("no rule finds anything in a healthy cluster", () => {
  assert.equal(findingsOf(HEALTHY), []);
});

for (const [name, wrong, expected] of CASES) {
  test(`${name} finds ${expected.source.slice(1, 60)}`, () => {
    const found = ruleOf(name)?.({ ...HEALTHY, ...wrong }) ?? [];
    const texts = found.map(({ subject, message, sinceMs = null, remedy }) => {
      const since = sinceMs === null ? "" : ` since ${new Date(sinceMs).toISOString()}`;
      return `${subject}: ${message}${since} ${remedy}`;
    });
    assert.is(texts.length, 1, texts.join("\n"));
    assert.match(texts[0] ?? "", expected);
  });
}

test("a pod that was deleted while it started was not killed", () => {
  const starting = { ...started, msg: "No controller leads the quorum; this node waits" };
  const found = (first: object) =>
    ruleOf("unclean-exit")?.({
      ...HEALTHY,
      nodes: new Map([["2", node(2, { runs: [...run(false, first), ...run(true, started)] })]]),
      kubernetes: { ...HEALTHY.kubernetes, pods: [pod] },
    }).length;
  assert.is(found(starting), 0);
  assert.is(found({ ...started, msg: "odradek 2 ready in 9 ms on :9092" }), 1);
});

test("a controller that lost its directory is not told to start", () => {
  const fenced = way.nodes.map(({ node, visit }) =>
    node.id === 3
      ? { node, visit }
      : { node: { ...node, isFenced: true }, visit: { ...visit, deadEnd: "refused" as const } },
  );
  const found = findingsOf({
    ...HEALTHY,
    way: { ...way, nodes: fenced, controllerTrouble: "None of them leads" },
    quorum: noLeader,
    logged: [lostVoter(1, 1e4), lostVoter(2, 1e4)],
  });
  assert.equal(
    found.map(({ subject }) => subject),
    ["controllers"],
  );
});

test("a topic with fewer replicas than min.insync.replicas accepts writes", () => {
  const partitions = [{ ...partition, replicas: [1], inSyncReplicas: [1] }];
  assert.equal(ruleOf("under-min-isr")?.({ ...HEALTHY, partitions }), []);
});

test("each rule has a case", () => {
  const tried = new Set(CASES.map(([name]) => name));
  assert.equal(
    HEALTH_RULES.map(({ code }) => code).filter((name) => !tried.has(name)),
    [],
  );
});

test("offline-partition gives the command for an only replica whose broker runs", () => {
  const { leader: _, ...leaderless } = partition;
  const partitions = [{ ...leaderless, replicas: [1], inSyncReplicas: [] }];
  const [finding, ...others] = ruleOf("offline-partition")?.({ ...HEALTHY, partitions }) ?? [];
  assert.match(
    finding?.remedy ?? "",
    /on node 1: .* --election-type unclean --topic t --partition 0`$/,
  );
  assert.equal(others, []);
});

test("offline-partition does not promise that a running replica can lead without loss", () => {
  const nodes = way.nodes.map((one) => ({
    ...one,
    node: { ...one.node, isFenced: one.node.id === 2 },
  }));
  const remedyOf = (eligibleLeaderReplicas: number[]) => {
    const { leader: _, ...leaderless } = partition;
    const offline = { ...leaderless, inSyncReplicas: [], eligibleLeaderReplicas };
    const facts = { ...HEALTHY, way: { ...way, nodes }, partitions: [offline] };
    return ruleOf("offline-partition")?.(facts)[0]?.remedy ?? "";
  };
  assert.match(remedyOf([1, 2]), /^start node 2, which can become leader without losing records/);
  assert.match(remedyOf([1]), /^start any stopped replicas/);
});

test.run();
