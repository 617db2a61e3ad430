// Which brokers an active controller takes for dead before their sessions end: those alone that are
// gone from where it has reached them before.

import { type Address, nodeId, seededRandom, type Transport, Unreached } from "@odradek/base";
import { runSteps, type Steps } from "@odradek/base/steps";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { ClusterImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { brokerRecord, imageOf } from "@odradek/metadata/testing/image_of";
import {
  allowAll,
  apiVersionsEndpoint,
  Dispatch,
  endpoint,
  Listener,
  type Logger,
  LogLevels,
} from "@odradek/network";
import { SimulatedNetwork } from "@odradek/network/testing/simulated_network";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Controller } from "../controller.ts";
import { describeConfigsEndpoint } from "../requests/describe_configs.ts";
import { CLUSTER_ID } from "../testing/circumstances.ts";
import { BrokerPlaces } from "./broker_places.ts";
import { Fencing } from "./fencing.ts";

const test = suite("fencing");

const SESSION_MS = 9000;
const PORT = 9092;
const NO_FEATURES = { supported: new Map(), finalized: new Map(), epoch: -1 };

/** Brokers 1 to 3, each on a host with an address of its own, and a controller apart from them. */
class Bench {
  readonly clock = new SimulatedClock();
  readonly #random = seededRandom(1);
  readonly network = new SimulatedNetwork({ clock: this.clock, random: this.#random });
  /** By name, the address of a host. */
  readonly names = new Map([1, 2, 3].map((id) => [`b${id}`, `10.0.0.${id}`]));
  readonly #image: ClusterImage;
  /** Numbers of the brokers that were fenced. */
  readonly fenced: number[] = [];
  /** Decides who may describe the configs of a broker. */
  hooks = allowAll;
  readonly #places: BrokerPlaces;
  readonly #fencing: Fencing;

  /** `outside`: what each broker advertises first. */
  constructor(outside?: Address) {
    const { clock } = this;
    this.#image = imageOf([1, 2, 3].map((id) => brokerRecord({ id, outside })));
    const controller = {
      image: this.#image,
      isActive: true,
      decide: (decision: (next: ClusterImage, given: object) => Steps<{ reply: number[] }>) => {
        const { reply } = runSteps(decision(this.#image, { config: configOf({}) }));
        this.fenced.push(...reply);
        return Promise.resolve(reply);
      },
    } as unknown as Controller;
    const transport = this.#named(this.network.transport("controller"));
    const image = (): ClusterImage => this.#image;
    const clusterId = CLUSTER_ID;
    this.#places = new BrokerPlaces({ image, clusterId, listener: undefined, transport, clock });
    this.#fencing = new Fencing({
      limits: { sessionMs: SESSION_MS, isEarly: true },
      places: this.#places,
      controller,
      transport,
      clock,
      logger: { info: () => undefined } as unknown as Logger,
    });
  }

  /** It listens, and tells who it is. */
  async serve(id: number, { host, port }: Address = { host: `10.0.0.${id}`, port: PORT }) {
    const loggers = LogLevels.of(["reactor-0"], "info");
    const configured = { nodeId: nodeId(id), config: configOf({}), loggers };
    const dispatch = new Dispatch({
      endpoints: [
        describeConfigsEndpoint({ ...configured, image: () => this.#image }, this.hooks),
        apiVersionsEndpoint(() => [], () => NO_FEATURES, { clusterId: CLUSTER_ID, nodeId: id }),
        endpoint(DescribeCluster, {
          handle: () => ({ errorCode: 0, clusterId: CLUSTER_ID, brokers: [] }),
          refuse: () => ({ errorCode: -1, clusterId: "", brokers: [] }),
        }),
      ],
      hooks: allowAll,
      logger: {} as Logger,
      fatal: assert.unreachable,
    });
    const limits = { requestBytesMax: 10_000 };
    const rest = { dispatch, limits, idleMsMax: 600_000, clock: this.clock, logger: {} as Logger };
    const listener = new Listener({ name: "PLAINTEXT", securityProtocol: "PLAINTEXT", ...rest });
    await listener.listen(this.network.transport(`broker ${id}`), { host, port });
  }

  /** The metadata tells of the brokers, and time passes. */
  async meet(): Promise<void> {
    this.#fencing.follow();
    await this.pass(5000);
  }

  takeOver(): void {
    this.#fencing.activity(true);
  }

  async pass(ms: number): Promise<void> {
    await this.clock.runUntil(this.clock.monotonic() + ms);
  }

  #named(transport: Transport): Transport {
    return {
      ...transport,
      connect: (address, signal) => {
        const isNumber = /^[\d.]+$/.test(address.host);
        const host = isNumber ? address.host : this.names.get(address.host);
        if (host === undefined) return Promise.reject(new Unreached(address, "no such host"));
        return transport.connect({ ...address, host }, signal);
      },
    };
  }
}

async function served(outside?: Address): Promise<Bench> {
  const bench = new Bench(outside);
  for (const id of [1, 2, 3]) await bench.serve(id);
  return bench;
}

for (
  const [what, address] of [
    ["where nobody listens", { host: "10.0.0.9", port: 1 }],
    ["with a name that is unknown here", { host: "kafka.example", port: PORT }],
    ["that is another broker's here", { host: "10.0.0.1", port: PORT }],
  ] as const
) {
  test(`Fencing leaves brokers alone that advertise an address first ${what}`, async () => {
    const bench = await served(address);
    await bench.meet();
    bench.takeOver();
    await bench.pass(SESSION_MS - 1);
    assert.equal(bench.fenced, []);
  });

  test(`Fencing notices a broker's end behind an address ${what}`, async () => {
    const bench = await served(address);
    await bench.meet();
    bench.network.drop("broker 3");
    bench.takeOver();
    await bench.pass(900);
    assert.equal(bench.fenced, [3]);
  });
}

test("Fencing leaves brokers alone that it has never reached", async () => {
  const bench = new Bench();
  await bench.meet();
  bench.takeOver();
  await bench.pass(SESSION_MS - 1);
  assert.equal(bench.fenced, []);
  await bench.pass(1);
  assert.equal(bench.fenced, [1, 2, 3], "they are silent for a whole session");
});

test("Fencing reaches a broker that opens its port later", async () => {
  const bench = new Bench();
  await bench.meet();
  for (const id of [1, 2, 3]) await bench.serve(id);
  await bench.pass(20_000);
  bench.network.drop("broker 2");
  bench.takeOver();
  await bench.pass(900);
  assert.equal(bench.fenced, [2]);
});

test("Fencing identifies brokers that deny it DescribeConfigs", async () => {
  // Each broker first advertises the address of broker 1.
  const bench = new Bench({ host: "10.0.0.1", port: PORT });
  bench.hooks = { ...allowAll, authorize: () => false };
  for (const id of [1, 2, 3]) await bench.serve(id);
  await bench.meet();
  bench.network.drop("broker 3");
  bench.takeOver();
  await bench.pass(900);
  assert.equal(bench.fenced, [3]);
});

test("Fencing leaves a broker alone that has lost its name, or the way to it", async () => {
  const bench = await served();
  await bench.meet();
  bench.names.clear();
  bench.takeOver();
  await bench.pass(2000);
  assert.equal(bench.fenced, [], "it answers where it was");
  const cut = await served();
  await cut.meet();
  cut.network.sever(() => true);
  cut.takeOver();
  await cut.pass(2000);
  assert.equal(cut.fenced, []);
});

test("Fencing takes a broker for gone whose host is silent and has no name any more", async () => {
  const bench = await served();
  await bench.meet();
  bench.names.delete("b1");
  bench.network.sever((from, to) => [from, to].includes("broker 1"));
  bench.takeOver();
  await bench.pass(1500);
  assert.equal(bench.fenced, [1]);
});

test.run();
