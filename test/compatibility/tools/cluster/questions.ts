// What Kafka's tools are asked about a cluster of three nodes: while all is well, while controllers
// come and go, while a node is away, and when leaders are elected.

import type { DescribedPartition } from "@odradek/client";
import { NODES } from "../../../harness/cluster.ts";
import type { Session, Words } from "./session.ts";

/** The controller that joins later. */
const FOURTH = 4;

export async function askAll(session: Session): Promise<void> {
  await session.start(...NODES);
  await session.untilQuorum(({ voters }) => voters.length === NODES.length);
  await askOfTopics(session);
  await askOfNodes(session);
  await askOfFeatures(session);
  await askOfConfigs(session);
  await askOfVoters(session);
  await askWithoutOne(session);
  await askOfElections(session);
  await Promise.all(NODES.map((id) => session.nodes.stop(id)));
}

/** The preferred leader of each partition comes first. */
const TOPICS: readonly (readonly [name: string, assignment: string, config?: string])[] = [
  ["kept", "1:2:3,2:3:1,3:1:2"],
  ["single", "3", "min.insync.replicas=1"],
  ["pair", "3:1"],
  ["risk", "3:2", "min.insync.replicas=1"],
];

function topics({ atBrokers }: Session, ...args: readonly string[]): Words {
  return ["kafka-topics", ...atBrokers, ...args];
}

async function askOfTopics(session: Session): Promise<void> {
  const { atBrokers } = session;
  for (const [topic, assignment, config] of TOPICS) {
    const set = config === undefined ? [] : ["--config", config];
    const create = ["--create", "--topic", topic, "--replica-assignment", assignment, ...set];
    await session.ask(`topic ${topic} is created`, topics(session, ...create));
  }
  await session.untilInSync();
  const many = ["--create", "--topic", "many", "--partitions", "1", "--replication-factor", "4"];
  await session.ask("more replicas than brokers", topics(session, ...many));
  const producer = ["kafka-console-producer", ...atBrokers, "--topic"] as const;
  await session.ask("a record", [...producer, "single"], "one\n");
  await session.ask("a record for a pair", [...producer, "pair"], "one\n");
  await session.ask("topics are listed", topics(session, "--list"));
  await describe(session, "all is well");
  const overrides = topics(session, "--describe", "--topics-with-overrides");
  await session.ask("topics with overrides", overrides);
  await session.ask("offsets", ["kafka-get-offsets", ...atBrokers]);
  const logDirs: Words = ["kafka-log-dirs", ...atBrokers, "--describe"];
  const list = ["--topic-list", "single,pair"];
  await session.ask("log directories", [...logDirs, ...list]);
  await session.ask("log directories of two", [...logDirs, ...list, "--broker-list", "1,3"]);
  await session.ask("log directories of a stranger", [...logDirs, "--broker-list", "9"]);
  await session.askUntil(/max lag/, "replicas are verified", [
    "kafka-replica-verification",
    ...["--broker-list", session.nodes.addresses],
    ...["--topics-include", "single|pair", "--report-interval-ms", "500"],
  ]);
}

const STATES = ["under-replicated", "under-min-isr", "at-min-isr", "unavailable"];

/** The same questions in each state of the cluster. */
async function describe(session: Session, when: string): Promise<void> {
  await session.ask(`topics, ${when}`, topics(session, "--describe"));
  for (const state of STATES) {
    const flag = `--${state}-partitions`;
    await session.ask(`${state}, ${when}`, topics(session, "--describe", flag));
  }
  const endpoints: Words = ["kafka-cluster", "list-endpoints", ...session.atBrokers];
  await session.ask(`endpoints, ${when}`, endpoints);
  await session.ask(`fenced endpoints, ${when}`, [...endpoints, "--include-fenced-brokers"]);
}

async function askOfNodes(session: Session): Promise<void> {
  for (const [of, at] of session.places) {
    const quorum: Words = ["kafka-metadata-quorum", ...at, "describe"];
    await session.ask(`the quorum, by ${of}`, [...quorum, "--status"]);
    await session.ask(`its replicas, by ${of}`, [...quorum, "--replication"]);
    await session.ask(`the cluster, by ${of}`, ["kafka-cluster", "cluster-id", ...at]);
  }
  const human = ["describe", "--replication", "--human-readable"];
  const quorum: Words = ["kafka-metadata-quorum", ...session.atBrokers];
  await session.ask("its replicas, for people", [...quorum, ...human]);
  const cluster = (verb: string, ...args: string[]): Words => ["kafka-cluster", verb, ...args];
  const endpoints = cluster("list-endpoints", ...session.atControllers);
  await session.ask("endpoints of controllers", endpoints);
  const unregister = (id: string) => cluster("unregister", ...session.atBrokers, "--id", id);
  await session.ask("a stranger is unregistered", unregister("9"));
  await session.ask(
    "a stranger is unregistered by controllers",
    cluster("unregister", ...session.atControllers, "--id", "9"),
  );
}

async function askOfFeatures(session: Session): Promise<void> {
  const features = (...args: string[]): Words => ["kafka-features", ...session.atBrokers, ...args];
  const ask = (name: string, ...args: string[]) => session.ask(name, features(...args));
  await ask("features", "describe");
  await session.ask("features, by controllers", [
    "kafka-features",
    ...session.atControllers,
    "describe",
  ]);
  await ask("a level that is not there", "upgrade", "--feature", "metadata.version=99");
  await ask("a feature that is not there", "upgrade", "--feature", "nope=1");
  await ask("a way down that loses", "downgrade", "--feature", "metadata.version=25", "--dry-run");
  await ask("a release, tried", "upgrade", "--release-version", "4.3-IV0", "--dry-run");
  await ask("a release", "upgrade", "--release-version", "4.3-IV0");
  await ask("the release again", "upgrade", "--release-version", "4.3-IV0");
  await ask("a feature is disabled", "disable", "--feature", "eligible.leader.replicas.version");
  await ask("and is back", "upgrade", "--feature", "eligible.leader.replicas.version=1");
  await ask("features after that", "describe");
}

async function askOfConfigs(session: Session): Promise<void> {
  const configs = (at: readonly string[], ...args: string[]): Words => [
    "kafka-configs",
    ...at,
    ...args,
  ];
  const brokers = ["--entity-type", "brokers"];
  const topic = ["--entity-type", "topics", "--entity-name", "kept"];
  const set = ["--alter", "--add-config"];
  for (const [of, at] of session.places) {
    const ask = (name: string, ...args: string[]) =>
      session.ask(`${name}, by ${of}`, configs(at, ...args));
    await ask("topic config", ...topic, ...set, "retention.ms=100000");
    await ask("topic config is told", ...topic, "--describe");
    await ask("topic config goes", ...topic, "--alter", "--delete-config", "retention.ms");
    await ask("bad topic config", ...topic, ...set, "min.insync.replicas=0");
    await ask("broker config", ...brokers, "--entity-name", "2", ...set, "log.cleaner.threads=2");
    await ask("broker config is told", ...brokers, "--entity-name", "2", "--describe");
    await ask("default", ...brokers, "--entity-default", ...set, "log.retention.ms=200000");
    await ask("default is told", ...brokers, "--entity-default", "--describe");
  }
}

async function askOfVoters(session: Session): Promise<void> {
  const { nodes, atControllers, atBrokers } = session;
  const quorum: Words = ["kafka-metadata-quorum", ...atControllers];
  const status: Words = ["kafka-metadata-quorum", ...atBrokers, "describe", "--status"];
  const file = ["--command-config", nodes.fileOf(FOURTH)];
  await session.start(FOURTH);
  const directory = await session.caughtUp(FOURTH);
  await session.ask("a fourth controller follows", status);
  await session.ask("its addition, tried", [...quorum, ...file, "add-controller", "--dry-run"]);
  await session.ask("it is added", [...quorum, ...file, "add-controller"]);
  await session.ask("it votes", status);
  await session.ask("replicas with it", [...quorum, "describe", "--replication"]);
  await session.ask("it is added again", [...quorum, ...file, "add-controller"]);
  const remove: Words = [...quorum, "remove-controller", "--controller-id", `${FOURTH}`];
  const by = (id: string) => ["--controller-directory-id", id];
  await session.ask("another directory is removed", [...remove, ...by("AAAAAAAAQACAAAAAAAAAHA")]);
  await session.ask("its removal, tried", [...remove, ...by(directory), "--dry-run"]);
  await session.ask("it is removed", [...remove, ...by(directory)]);
  await session.ask("it is removed again", [...remove, ...by(directory)]);
  await session.ask("it votes no more", status);
  await nodes.stop(FOURTH);
}

async function askWithoutOne(session: Session): Promise<void> {
  const { nodes, atBrokers } = session;
  await nodes.stop(3);
  await session.untilTopics((first) => isLeaderless(first.get("single")));
  await describe(session, "3 is away");
  const unregister = ["unregister", ...atBrokers, "--id", "3"];
  await session.ask("3 is unregistered", ["kafka-cluster", ...unregister]);
  await session.ask("endpoints without 3", [
    "kafka-cluster",
    ...["list-endpoints", ...atBrokers, "--include-fenced-brokers"],
  ]);
  await session.start(3);
  await session.untilInSync();
  await describe(session, "3 is back");
}

async function askOfElections(session: Session): Promise<void> {
  const { nodes, atBrokers } = session;
  const elect = (type: string, ...args: string[]): Words => [
    "kafka-leader-election",
    ...atBrokers,
    ...["--election-type", type, ...args],
  ];
  const ask = (name: string, words: Words, input?: string) => session.ask(name, words, input);
  const of = (topic: string, partition = "0") => ["--topic", topic, "--partition", partition];
  await ask("preferred, of a pair", elect("preferred", ...of("pair")));
  await ask("preferred, of a pair, again", elect("preferred", ...of("pair")));
  await ask("preferred, of all", elect("preferred", "--all-topic-partitions"));
  await ask("preferred, of a stranger", elect("preferred", ...of("nope")));
  await ask("unclean, where one leads", elect("unclean", ...of("pair")));
  await ask("topics, as preferred", topics(session, "--describe"));
  // What 3 alone has is lost with it.
  await nodes.stop(2);
  await session.untilTopics((first) => first.get("risk")?.inSyncReplicas.join() === "3");
  const producer: Words = ["kafka-console-producer", ...atBrokers, "--topic", "risk"];
  await ask("a record at risk", producer, "one\n");
  await nodes.kill(3);
  await session.start(2);
  await session.untilTopics((first) => isLeaderless(first.get("risk")));
  await ask("preferred, without a leader", elect("preferred", ...of("risk")));
  await ask("unclean, without a replica", elect("unclean", ...of("single")));
  await ask("unclean, without a leader", elect("unclean", ...of("risk")));
  await ask("topics, after an unclean election", topics(session, "--describe"));
  await session.start(3);
  await session.untilInSync();
  await ask("topics, with all again", topics(session, "--describe"));
}

function isLeaderless(partition: DescribedPartition | undefined): boolean {
  return partition !== undefined && partition.leader === undefined;
}

export async function askOfOneAlone(session: Session): Promise<void> {
  await session.start(1);
  const at = session.atControllers;
  const quorum: Words = ["kafka-metadata-quorum", ...at, "describe"];
  await session.ask("one that stands alone", [...quorum, "--status"]);
  await session.ask("its replicas", [...quorum, "--replication"]);
  await session.ask("its features", ["kafka-features", ...at, "describe"]);
  await session.nodes.stop(1);
}
