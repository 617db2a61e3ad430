// The temporary states of a broker that Kafka lacks. Each is reported with one of Kafka's errors,
// which clients handle differently for each API. Add a row for every new such state.

import type { Uuid } from "@odradek/base";
import { unwrap } from "@odradek/client";
import { coordinatorPartition } from "@odradek/broker/coordinators/route";
import { homeOf } from "@odradek/broker/reactors/ownership";
import { PAUSED_TOPICS_KEY, pauseEntry } from "@odradek/metadata/guards/paused_topics";
import { errors } from "@odradek/protocol/errors";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { Refusal } from "@odradek/protocol/refusal";
import { startCluster } from "../../harness/cluster.ts";
import { pause, until } from "../../harness/wait.ts";
import { GROUP_SETTINGS } from "../groups/single_node.ts";
import { Applications, type Clients, OUTPUT } from "./applications.ts";
import { ControlledNode, REACTORS } from "./controlled_node.ts";

/** Brings a broker into the state, ends it, and resolves when all applications make progress. */
type State = (clients: Clients) => Promise<void>;

const OFFSETS = "__consumer_offsets";
const OFFSETS_PARTITIONS = 16;
/** How long the outage continues after the members have their partitions. */
const OUTAGE_MS = 5000;
const REJECTIONS = 3;

export const STATES: Readonly<Record<string, State>> = {
  "unconfirmed-coordinator": unconfirmedCoordinator,
  "former-coordinator": formerCoordinator,
  "coordinators-move": onOneNode(coordinatorsMove),
  "partitions-move": onOneNode(partitionsMove),
  "disk-reserve": onOneNode(diskReserve),
  "restore-pause": onOneNode(restorePause),
};

/** The last in-sync replica of several has lost its controller, and cannot know that it leads. */
async function unconfirmedCoordinator(clients: Clients): Promise<void> {
  await using nodes = await startCluster({
    nodes: [{ role: "broker" }, { role: "broker" }, { role: "controller" }],
    config: [...GROUP_SETTINGS, "offsets.topic.replication.factor=2", "min.insync.replicas=1"],
  });
  await using applications = new Applications(nodes.addressOf(1), clients);
  await applications.prepare();
  await nodes.stop(2);
  nodes.signal(3, "SIGSTOP");
  await until("the coordinator rejects fetches of stable offsets", async () => {
    const request = { groups: [{ groupId: "any", topics: null }], requireStable: true };
    const { groups } = await applications.cluster.ask({ node: 1 }, OffsetFetch, request);
    return groups[0]?.errorCode === errors.COORDINATOR_LOAD_IN_PROGRESS.code;
  });
  // A new producer would wait for the controller.
  applications.start({ isReadOnly: true });
  await applications.assigned();
  await pause(OUTAGE_MS);
  // The first members' assignments change while they wait for their offsets.
  applications.start({ isReadOnly: true, suffix: "-2" });
  await pause(OUTAGE_MS);
  nodes.signal(3, "SIGCONT");
  await nodes.start(2);
  await applications.progress();
}

/** Each member's first fetches of its offsets are rejected, as after a change of coordinator. */
function formerCoordinator(clients: Clients): Promise<void> {
  const state = onOneNode(async (node, applications) => {
    await applications.prepare();
    const attempts = new Map(applications.names.map((name) => [name, 0]));
    node.beforeRequest = (api, clientId) => {
      const count = attempts.get(clientId);
      if (api !== "OffsetFetch" || count === undefined) return undefined;
      attempts.set(clientId, count + 1);
      return count < REJECTIONS ? Promise.reject(new Refusal("NOT_COORDINATOR")) : undefined;
    };
    applications.start();
    await until(
      () => `each client has retried: ${[...attempts]}`,
      () => attempts.values().every((count) => count > REJECTIONS),
    );
  });
  return state({ ...clients, variants: [...clients.variants, ...clients.readOnlyVariants] });
}

/** Each member's SyncGroup or first OffsetFetch arrives while its coordinator reloads. */
async function coordinatorsMove(node: ControlledNode, applications: Applications): Promise<void> {
  await applications.cluster.admin.listGroupOffsets("creates the topic");
  const topicId = await topicIdOf(applications, OFFSETS);
  const staysOnFirst = (groupId: string): boolean =>
    homeOf(topicId, coordinatorPartition(groupId, OFFSETS_PARTITIONS), REACTORS) === 0;
  await applications.prepare((name) => {
    let groupId = name;
    while (staysOnFirst(groupId)) groupId += "x";
    return groupId;
  });
  const [moved, loaded] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const [held, handled] = [new Set<string>(), new Set<string>()];
  const isHeld = (api: string, clientId: string): boolean =>
    (api === "SyncGroup" || api === "OffsetFetch") && applications.names.includes(clientId);
  node.beforeRequest = (api, clientId) => {
    if (!isHeld(api, clientId)) return undefined;
    held.add(clientId);
    return moved.promise;
  };
  node.afterRequest = (api, clientId) => void (isHeld(api, clientId) && handled.add(clientId));
  applications.start();
  await until(() => held.size === applications.names.length);
  node.offsetsReadable = loaded.promise;
  node.isSaturated = true;
  await logged(node, "of coordinators to their home reactors");
  node.isSaturated = false;
  moved.resolve();
  await until(() => handled.size === held.size);
  node.offsetsReadable = undefined;
  loaded.resolve();
}

async function partitionsMove(node: ControlledNode, applications: Applications): Promise<void> {
  await applications.prepare();
  applications.start();
  await applications.progress();
  node.isSaturated = true;
  await logged(node, "to their home reactors: a reactor is saturated");
  node.isSaturated = false;
  await logged(node, "to reactor 0");
}

async function diskReserve(node: ControlledNode, applications: Applications): Promise<void> {
  await applications.prepare();
  node.isBelowReserve = true;
  await logged(node, "odradek.disk.reserve.bytes");
  await startUntilRetries(node, applications);
  node.isBelowReserve = false;
}

/** `restore --replace` pauses the producers of its topic. */
async function restorePause(node: ControlledNode, applications: Applications): Promise<void> {
  await applications.prepare();
  const entry = pauseEntry(await topicIdOf(applications, OUTPUT), Number.MAX_SAFE_INTEGER);
  const pauseFor = async (value: string): Promise<void> => {
    const change = { type: "broker", name: "", set: { [PAUSED_TOPICS_KEY]: value } } as const;
    unwrap((await applications.cluster.admin.alterConfigs([change])).get(change));
  };
  await pauseFor(entry);
  await startUntilRetries(node, applications);
  await pauseFor("");
}

function onOneNode(state: (node: ControlledNode, all: Applications) => Promise<void>): State {
  return async (clients) => {
    await using node = new ControlledNode();
    const settings = [...GROUP_SETTINGS, `offsets.topic.num.partitions=${OFFSETS_PARTITIONS}`];
    await node.start(Object.fromEntries(settings.map((line) => line.split("="))));
    await using applications = new Applications(node.address, clients);
    await state(node, applications);
    await applications.progress();
  };
}

/** Starts the applications, and waits until each has sent its first output several times. */
async function startUntilRetries(node: ControlledNode, applications: Applications): Promise<void> {
  const produced = new Map<string, number>();
  node.afterRequest = (api, clientId) => {
    // Java's producer derives its client id from its transactional id.
    const name = applications.names.find((one) => clientId.endsWith(one));
    if (api === "Produce" && name) produced.set(name, (produced.get(name) ?? 0) + 1);
  };
  applications.start();
  await until(
    () => `each client has retried: ${[...produced]}`,
    () => applications.names.every((name) => (produced.get(name) ?? 0) >= 3),
  );
}

async function topicIdOf({ cluster }: Applications, name: string): Promise<Uuid> {
  return unwrap((await cluster.admin.describeTopics([name])).get(name)).topicId;
}

async function logged(node: ControlledNode, text: string): Promise<void> {
  await until(`the node logs "${text}"`, () => node.log.some((line) => line.includes(text)));
}
