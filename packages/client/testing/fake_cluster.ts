// A few brokers over the simulated network that share everything but their listeners, and do what a
// test tells them: refuse, lose answers, give leaders away.

import { type Address, uuidFromBytes } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { seededRandom } from "@odradek/base/random";
import { Listener } from "@odradek/network/listener";
import { allowAll } from "@odradek/network/context";
import { Dispatch, type DispatchOptions } from "@odradek/network/dispatch";
import { SimulatedNetwork } from "@odradek/network/testing/simulated_network";
import type { ErrorName } from "@odradek/protocol/errors";
import type { ApiName } from "@odradek/protocol/apis";
import { Refusal } from "@odradek/protocol/refusal";
import { Cluster } from "../cluster.ts";
import type { ClusterPorts, ClusterSettings } from "../cluster/connections.ts";
import { FakeLog } from "./fake_log.ts";
import type { FakeClusterOptions, FakePartition, FakeTopic, SharedState } from "./fake_broker.ts";
import { fakeEndpoints } from "./fake_endpoints.ts";
import { FakeGroup } from "./fake_groups.ts";
import { FakeTransactions } from "./fake_transactions.ts";

/** A misfortune that awaits requests of an API. */
interface Plan {
  readonly api: ApiName;
  /** "lose": it is done, and then the connection breaks. */
  readonly what: ErrorName | "lose";
  left: number;
}

const HOST = "broker";
const FIRST_PORT = 9001;

export class FakeCluster implements SharedState {
  readonly clock = new SimulatedClock();
  readonly topics = new Map<string, FakeTopic>();
  readonly groups = new Map<string, FakeGroup>();
  readonly transactions = new FakeTransactions(this);
  /** The node that keeps all groups and transactions. */
  coordinator = 1;
  /** The active controller, if the nodes are asked as controllers; -1: there is none. */
  activeController = 1;
  readonly addresses = new Map<number, Address>();
  readonly hasTopicIds: boolean;
  readonly options: FakeClusterOptions;
  /** Names of the APIs in the order of the requests. */
  readonly asked: ApiName[] = [];
  /** The nodes that were asked, likewise. */
  readonly askedNodes: number[] = [];
  /** The next fetches are over a quota, and their clients have to wait for so many ms. */
  readonly throttles: number[] = [];
  readonly frozen = new Set<number>();
  readonly outdated = new Set<number>();
  readonly clusterIds = new Map<number, string>();
  /** Where the names of hosts lead, for clients that look them up now. */
  readonly names = new Map<string, Address>();
  readonly #network: SimulatedNetwork;
  readonly #seed: number;
  #plans: Plan[] = [];
  /** The number of topics, deleted ones included. */
  #topicCount = 0;
  nextProducerId = 1000;
  /** Those that clients have made, or tried to make. */
  connectionCount = 0;

  constructor(options: FakeClusterOptions = {}) {
    const { nodes = 1, seed = 1, apiVersionsMax = 5, hasTopicIds = true } = options;
    this.#seed = seed;
    this.hasTopicIds = hasTopicIds;
    this.options = options;
    this.#network = new SimulatedNetwork({ clock: this.clock, random: seededRandom(seed) });
    for (let id = 1; id <= nodes; id++) this.#start(id, apiVersionsMax);
  }

  /** `bootstrap`: a name in `names`. Absent: the client gets the addresses of all nodes. */
  cluster(settings: ClusterSettings = {}, bootstrap?: string): Cluster {
    return new Cluster({
      ...settings,
      ...this.ports(),
      bootstrap: bootstrap === undefined
        ? [...this.addresses.values()]
        : [{ host: bootstrap, port: 9092 }],
    });
  }

  /** What clients need to reach the brokers. */
  ports(): ClusterPorts {
    const transport = this.#network.transport("client");
    return {
      transport: {
        ...transport,
        connect: (address, signal) => {
          this.connectionCount++;
          return transport.connect(this.names.get(address.host) ?? address, signal);
        },
      },
      clock: this.clock,
      random: seededRandom(this.#seed + 1),
    };
  }

  /** Leaders go round. */
  addTopic(name: string, partitions: number): FakeTopic {
    const id = new Uint8Array(16);
    id.set([1, ++this.#topicCount]);
    const topicId = uuidFromBytes(id);
    const nodes = [...this.addresses.keys()];
    const topic: FakeTopic = {
      topicId,
      partitions: Array.from({ length: partitions }, (_, i) => ({
        preferred: nodes[i % nodes.length] as number,
        leader: nodes[i % nodes.length] as number,
        leaderEpoch: 0,
        log: new FakeLog(),
      })),
    };
    this.topics.set(name, topic);
    return topic;
  }

  group(id: string): FakeGroup {
    return this.groups.getOrInsertComputed(id, () => new FakeGroup(this.clock));
  }

  log(topic: string, partition = 0): FakeLog {
    return (this.topics.get(topic)?.partitions[partition] as FakePartition).log;
  }

  moveLeader(topic: string, partition: number, leader: number): void {
    const found = this.topics.get(topic)?.partitions[partition] as FakePartition;
    found.leader = leader;
    found.leaderEpoch++;
  }

  /** The next requests of an API, or parts of them, meet a misfortune. */
  plan(api: ApiName, what: ErrorName | "lose", times = 1): void {
    this.#plans.push({ api, what, left: times });
  }

  /** Nothing that was planned happens any more. */
  unplan(): void {
    this.#plans = [];
  }

  /** Ends the connections of a node, and of clients with it. */
  cut(): void {
    this.#network.cut(() => true);
  }

  /** Nobody listens at the node's address any more. */
  stop(node: number): void {
    this.#network.drop(`node ${node}`);
  }

  /** Throws the refusal that is planned, if one is. */
  meet(api: ApiName): void {
    const plan = this.#take(api, (what) => what !== "lose");
    if (plan !== undefined) throw new Refusal(plan.what as ErrorName);
  }

  /** Whether the answer is lost. */
  loses(api: ApiName): boolean {
    return this.#take(api, (what) => what === "lose") !== undefined;
  }

  #take(api: ApiName, matches: (what: Plan["what"]) => boolean): Plan | undefined {
    const plan = this.#plans.find((one) => one.api === api && matches(one.what));
    if (plan !== undefined && --plan.left === 0) {
      this.#plans = this.#plans.filter((one) => one !== plan);
    }
    return plan;
  }

  #start(id: number, apiVersionsMax: number): void {
    const address = { host: HOST, port: FIRST_PORT + id };
    const { logins } = this.options;
    const dispatch = new Dispatch({
      endpoints: fakeEndpoints(this, id, apiVersionsMax),
      hooks: allowAll,
      logger: SILENT,
      fatal: (bug) => {
        throw bug;
      },
    });
    const listener = new Listener({
      name: "PLAINTEXT",
      securityProtocol: "PLAINTEXT",
      login: logins && { mechanisms: logins, failureDelayMs: 100, clock: this.clock },
      dispatch,
      limits: { requestBytesMax: 10_000_000, inFlightBytesMax: 10_000_000 },
      idleMsMax: 600_000,
      clock: this.clock,
      logger: SILENT,
    });
    this.addresses.set(id, address);
    void listener.listen(this.#network.transport(`node ${id}`), address);
  }
}

const nothing = (): void => undefined;
const SILENT = { info: nothing, error: nothing } as unknown as DispatchOptions["logger"];
