// One of several simulated clusters that can mirror each other. A link has the name of its source.

import { sleep } from "@odradek/base";
import { loadBackup } from "@odradek/broker/features/backup/load";
import { loadMirroring } from "@odradek/broker/features/mirroring/load";
import { loadTiering } from "@odradek/broker/features/tiering/load";
import type { Replica } from "@odradek/broker/replica/replica";
import { Cluster, text, topic as topicOf, unwrap } from "@odradek/client";
import { loadMirrorDecisions } from "@odradek/controller/requests/mirrors";
import type { Endpoint } from "@odradek/network";
import { failOver, planPromotion, promote } from "@odradek/operations/mirroring/cutover";
import { linkHealth } from "@odradek/operations/mirroring/health";
import { type LinkChange, planLink } from "@odradek/operations/mirroring/links";
import { alterLink, describeLink } from "@odradek/operations/mirroring/requests";
import { planReversal } from "@odradek/operations/mirroring/switch/plan";
import { planResync, resync } from "@odradek/operations/mirroring/switch/resync";
import { type ReversalResult, reverseLink } from "@odradek/operations/mirroring/switch/reverse";
import type { ReversalRequest } from "@odradek/operations/mirroring/switch/state";
import type { OperationContext } from "@odradek/operations/operation";
import type { MirrorAction } from "@odradek/protocol/messages/odradek/mirrors";
import { Produce } from "@odradek/protocol/messages/produce";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import type { AnyApi, Response } from "@odradek/protocol/schema/mod";
import { LocalStorage } from "@odradek/tiered/local_storage";
import { SimulatedBucket } from "@odradek/tiered/testing/simulated_bucket";
import * as assert from "uvu/assert";
import type { NodeOptions } from "../node/composition.ts";
import { NodeSet } from "../node/node_set.ts";
import type { Properties } from "../node/properties.ts";
import type { World } from "../world/world.ts";

await Promise.all([loadMirroring(), loadMirrorDecisions(), loadTiering(), loadBackup()]);

export const TOPIC = "orders";
export const PARTITION = { topic: TOPIC, partition: 0 };
export const WITH_STORE = {
  "remote.log.storage.system.enable": true,
  "rsm.config.storage.s3.bucket.name": "simulated",
  "remote.log.manager.task.interval.ms": 200,
  "odradek.backup.enable": true,
  "odradek.backup.secret": "s".repeat(32),
};
export const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};
const NAMES = ["a", "b", "c"] as const;

export interface SiteOptions {
  readonly brokers?: number;
  readonly settings?: Properties;
  /** Default with tiered storage: a new one. */
  readonly bucket?: SimulatedBucket;
  readonly isStopped?: boolean;
}

export class Site {
  readonly world: World;
  readonly name: string;
  readonly nodes: NodeSet;
  client: Cluster;
  /** Read at each start of a node. */
  readonly settings: Record<string, unknown>;
  bucket: SimulatedBucket | undefined;
  #link = "";
  readonly #edits = new Map<AnyApi, (response: never) => unknown>();
  readonly #interpose = (endpoint: Endpoint): Endpoint => ({
    ...endpoint,
    handle: (request, context) => {
      const [response, edit] = [endpoint.handle(request, context), this.#edits.get(endpoint.api)];
      const isOfLink = context.clientId?.startsWith("odradek-mirror");
      if (edit === undefined || !(isOfLink || endpoint.api.name.endsWith("Mirror")))
        return response;
      return Promise.resolve(response as never).then(edit);
    },
  });

  constructor(world: World, name: (typeof NAMES)[number], options: SiteOptions = {}) {
    const { brokers = 1 } = options;
    this.world = world;
    this.name = name;
    this.settings = { ...defaultSettings(name, brokers), ...options.settings };
    this.bucket = options.bucket;
    const tiered = this.settings["remote.log.storage.system.enable"] ? this.#storage() : undefined;
    const hooks = {
      propertiesOf: () => this.settings,
      hooksOf: () => ({ tiered, interpose: this.#interpose }),
    };
    this.nodes = new NodeSet(world, { brokers, hostPrefix: name, ...hooks });
    this.client = this.connect();
    if (!options.isStopped) for (const machine of this.nodes.machines) machine.powerOn();
  }

  #storage(): NodeOptions["tiered"] {
    const { world } = this;
    const bucket =
      this.bucket ?? new SimulatedBucket({ clock: world.clock, random: world.chance() });
    this.bucket = bucket;
    const tuning = { cacheBytes: 1 << 20, blockBytes: 512, chunkBytes: 4096, partBytes: 4096 };
    const store = { clusterId: String(this.settings["cluster.id"]), tuning };
    return ({ files, clock }, logger) =>
      new LocalStorage({ ...store, objects: bucket.connect(), files, clock, logger }).client;
  }

  /** Changes the responses that links get, to imitate another source or an earlier release. */
  edit<A extends AnyApi>(
    api: A,
    edit: (response: Response<A>) => Response<A> | Promise<Response<A>>,
  ): void {
    this.#edits.set(api, edit);
  }

  connect(
    timeouts: Partial<Record<`${"connect" | "request" | "call"}TimeoutMs`, number>> = {},
  ): Cluster {
    const { clock, network } = this.world;
    const ports = { transport: network.transport("client"), clock, random: this.world.chance() };
    return new Cluster({ ...ports, ...timeouts, bootstrap: this.nodes.addresses, onWarning() {} });
  }

  get context(): OperationContext {
    return { cluster: this.client, signal: new AbortController().signal, report() {} };
  }

  get admin(): Cluster["admin"] {
    return this.client.admin;
  }

  pass(ms: number): Promise<void> {
    return sleep(this.world.clock, ms);
  }

  /** Repeats assertions until they pass, for two minutes. */
  async eventually(check: () => unknown): Promise<void> {
    for (const endMs = this.world.clock.monotonic() + 120_000; ; await this.pass(250)) {
      try {
        return void (await check());
      } catch (error) {
        if (this.world.clock.monotonic() > endMs) throw error;
      }
    }
  }

  serving(): Promise<void> {
    return this.eventually(() => assert.ok(this.nodes.areServing, `${this.name} does not serve`));
  }

  async inSync(): Promise<void> {
    await this.serving();
    await this.eventually(async () => {
      const partitions = (await this.admin.listTopics()).flatMap((topic) => topic.partitions);
      const isInSync = partitions.every((one) => one.inSyncReplicas.length === one.replicas.length);
      assert.ok(isInSync, `Replicas of ${this.name} are out of sync`);
    });
  }

  /** The replicas of a topic on running brokers. */
  replicas(topic = TOPIC): Replica[] {
    const all = this.nodes.machines.flatMap(({ running }) => [...(running?.partitions() ?? [])]);
    return all.filter((one) => one.topic === topic);
  }

  leader(topic = TOPIC, partition = 0): Replica {
    const leader = this.replicas(topic).find((one) => one.isLeader && one.partition === partition);
    assert.ok(leader, `${topic}-${partition} has no leader in ${this.name}`);
    return leader;
  }

  /** Stops a node cleanly, and starts it again after `meanwhile`. */
  async restart(id = 1, meanwhile?: () => unknown): Promise<void> {
    const machine = this.nodes.machines[id - 1];
    assert.ok(machine);
    machine.unsupervise();
    machine.stop();
    await this.eventually(() => assert.not(machine.hasProcess));
    await meanwhile?.();
    machine.powerOn();
    await this.serving();
  }

  async createTopic(name = TOPIC, configs = {}, partitions = 1): Promise<void> {
    (await this.admin.createTopics([{ name, partitions, configs }])).forEach(unwrap);
  }

  async configure(set: Record<string, string>): Promise<void> {
    (await this.admin.alterConfigs([{ type: "topic", name: TOPIC, set }])).forEach(unwrap);
  }

  /** A new idempotent producer writes one batch for each value. Returns the last offset. */
  async produce(values: Iterable<string>, topic = TOPIC): Promise<number> {
    await using producer = this.client.producer();
    let offset = -1;
    for (const value of values) {
      ({ offset } = await producer.send({ topic, partition: 0, key: value, value }));
    }
    return offset;
  }

  /** The concatenated values of a topic. */
  async readCommitted(topic = TOPIC): Promise<string> {
    const options = { until: "end", isolationLevel: "read_committed" } as const;
    let values = "";
    for await (const batch of this.client.read(topicOf(topic, { value: text }), options)) {
      for (const { value } of batch) values += value;
    }
    return values;
  }

  /** Returns the base offset, or -1 after an error. */
  async produceBatch({ bytes: records }: Batch): Promise<number> {
    const { topicId, leaderId: node } = this.leader();
    const topicData = [{ name: TOPIC, topicId, partitionData: [{ index: 0, records }] }];
    const response = await this.client.ask({ node }, Produce, {
      acks: -1,
      timeoutMs: 1000,
      topicData,
    });
    return Number(response.responses[0]?.partitionResponses[0]?.baseOffset);
  }

  async mirror(source: Site, given: LinkChange = {}): Promise<void> {
    this.#link = source.name;
    const { obstacles, settings } = await planLink(this.context, this.#link, given);
    assert.is(obstacles.join(), "", obstacles.join());
    await alterLink(this.context, { link: this.#link, action: "create", settings });
  }

  alter(action: MirrorAction): Promise<void> {
    return alterLink(this.context, { link: this.#link, action });
  }

  /** Waits until the summary of the link's health matches. */
  reports(pattern: RegExp): Promise<void> {
    return this.eventually(async () => {
      const { summary } = linkHealth(await describeLink(this.context, this.#link));
      assert.match(summary, pattern, summary);
    });
  }

  /** Waits until the link is healthy, and every replica has committed all of the source. */
  async catchUp(source: Site, topic = TOPIC): Promise<void> {
    await this.reports(/lags by [012] s/);
    await this.eventually(() => {
      this.leader(topic);
      for (const { partition, highWatermark } of this.replicas(topic)) {
        assert.is(highWatermark, source.leader(topic, partition).log.endOffset, "It lags");
      }
    });
  }

  async promote(topics?: readonly string[]): Promise<readonly string[]> {
    const plan = await planPromotion(this.context, { link: this.#link, topics });
    if (plan.obstacles.length > 0) throw new Error(plan.obstacles.join("\n"));
    await promote(this.context, plan);
    return plan.warnings;
  }

  async failOver(): Promise<void> {
    await failOver(this.context, { link: this.#link });
  }

  async resync(topic = TOPIC, discardWrites = false): Promise<void> {
    const plan = await planResync(this.context, this.#link, { topic, discardWrites });
    if (plan.obstacles.length > 0) throw new Error(plan.obstacles.join("\n"));
    await resync(this.context, plan);
  }

  reversalOf(source: Site): ReversalRequest {
    return { link: source.name, source: source.client, sourceLink: this.name };
  }

  /** Makes this site the primary, and `source` its mirror. */
  async reverse(
    source: Site,
    given: Partial<ReversalRequest> = {},
    context = this.context,
  ): Promise<ReversalResult> {
    const request = { ...this.reversalOf(source), ...given };
    const { obstacles, steps } = await planReversal(context, request);
    if (obstacles.length > 0) throw new Error(obstacles.join("\n"));
    source.#link = this.name;
    return steps.length === 0 ? { saved: [], lost: [] } : await reverseLink(context, request);
  }
}

function defaultSettings(name: string, brokers: number): Properties {
  const sources = NAMES.map((link) => [
    `odradek.mirror.${link}.bootstrap.servers`,
    [1, 2, 3].map((id) => `${link}-${id}:9092`),
  ]);
  const internal = ["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"];
  return {
    ...Object.fromEntries(sources),
    ...Object.fromEntries(internal.map((topic) => [`${topic}.num.partitions`, 2])),
    ...Object.fromEntries(internal.map((topic) => [`${topic}.replication.factor`, brokers])),
    "odradek.mirror.links": NAMES,
    "cluster.id": name.padEnd(22, "A"),
    "default.replication.factor": brokers,
    "min.insync.replicas": Math.min(2, brokers),
    "auto.create.topics.enable": false,
    "broker.session.timeout.ms": 3000,
    "broker.heartbeat.interval.ms": 500,
    "replica.lag.time.max.ms": 5000,
    "log.initial.task.delay.ms": 500,
    "log.retention.check.interval.ms": 5000,
    "log.cleaner.backoff.ms": 500,
    "odradek.reactors": 1,
  };
}

/** The batches on a replica's disk, read without the code of mirroring. */
export async function batchesOf({ log }: Replica): Promise<Batch[]> {
  const batches: Batch[] = [];
  for (let offset = log.localStartOffset; offset < log.endOffset;) {
    const request = { offset, upTo: log.endOffset, bytesMax: 1 << 20, minOneBatch: true };
    const { lease } = await log.read(request);
    if (lease === undefined) break;
    batches.push(...readBatches(Uint8Array.from(lease.bytes)));
    lease.release();
    offset = batches.at(-1)?.nextOffset ?? Infinity;
  }
  return batches;
}

export async function bytesOf(replica: Replica): Promise<string> {
  return Buffer.concat((await batchesOf(replica)).map(({ bytes }) => bytes)).toString("hex");
}

export function isBetweenSites(one: string, other: string): boolean {
  return one !== "client" && other !== "client" && one[0] !== other[0];
}
