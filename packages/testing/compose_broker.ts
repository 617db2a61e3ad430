// Starts a broker in the process of a test: the parts of a whole node on one thread, with files in
// memory.

import { type Clock, Fault, systemRandom } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { BrokerEpoch, MetadataProgress } from "@odradek/broker";
import { Reactor } from "@odradek/broker/reactors/reactor";
import { checkOptions, type OptionNames } from "@odradek/client/internal";
import { memoryFiles } from "@odradek/log/memory/memory_files";
import { readHttpListener } from "@odradek/metadata/configs/mod";
import { type Endpoint, localSockets } from "@odradek/network";
import { HAS_HANDLES } from "@odradek/network/sockets/tcp_socket";
import { type ComposedNode, composeNode } from "@odradek/node/compose";
import { OneThread } from "@odradek/node/one_thread";
import { prepare } from "@odradek/node/prepare";
import type { BrokerConfig, TestBrokerOptions, TestTopic } from "./broker_options.ts";
import { BrokerFailure } from "./broker_failed.ts";
import { brokerLog } from "./broker_log.ts";
import { makeTopics } from "./first_topics.ts";
import { guardedClock } from "./time/guarded_clock.ts";
import { heldShareRequests } from "./time/held_share_requests.ts";
import { PlannedFaults } from "./planned_faults.ts";
import { type ListenerSecurity, listenerSecurity } from "./security/listener_security.ts";
import { createScramUsers } from "./security/scram_users.ts";
import { readSettings } from "./settings.ts";
import { RunningBroker } from "./running_broker.ts";
import type { TestBroker } from "./test_broker.ts";
import type { TestRegistry } from "./test_registry.ts";
import { TestClock } from "./time/test_clock.ts";
import { TestTransport } from "./test_transport.ts";

/** As `startBroker`. `adapt` wraps each endpoint, for example to shorten the wait of fetches. */
export async function startBrokerWith(
  options: TestBrokerOptions,
  adapt: (endpoint: Endpoint) => Endpoint,
): Promise<TestBroker> {
  checkOptions(options, NAMES);
  const { port = 0, topics = [], clock = new TestClock(), log } = options;
  const config = { ...(options.registry && REGISTRY_CONFIG), ...options.config };
  checkTopics(topics);
  if (options.tls && !HAS_HANDLES) {
    throw new Fault("configuration", "startBroker({ tls }) needs Node.js: omit tls in Bun or Deno");
  }
  const security = listenerSecurity(options);
  const failure = new BrokerFailure((error) => {
    void transport.close();
    options.onFailure?.(error);
  });
  const transport = await TestTransport.open(port, failure);
  const guarded = guardedClock(clock, failure);
  const faults = new PlannedFaults({ clock: guarded, cut: transport.cut });
  // Else a process that does nothing else would end before the broker has started.
  const awake = setInterval(() => undefined, AWAKE_MS);
  let node: TestNode | undefined;
  try {
    const interpose = (endpoint: Endpoint): Endpoint =>
      faults.interpose(heldShareRequests(adapt(endpoint), clock));
    node = await compose({ transport, clock: guarded, interpose, failure, config, security, log });
    await node.start();
    if (topics.length > 0) {
      await makeTopics(topics, { socket: transport.connectInProcess(), clock: guarded });
    }
    if (security.users.size > 0) {
      const socket = transport.connectInProcess();
      await createScramUsers(security.users, { socket, clock: guarded });
    }
    failure.check();
    const parts = { clock, transport, faults, failure, security, stop: node.stop };
    return new RunningBroker({ ...parts, registry: await node.startRegistry() });
  } catch (error) {
    await transport.close();
    await node?.stop();
    throw error;
  } finally {
    clearInterval(awake);
  }
}

const AWAKE_MS = 60_000;
const NAMES: OptionNames<TestBrokerOptions> = {
  of: "startBroker()",
  known: {
    port: true,
    topics: true,
    config: true,
    tls: true,
    sasl: true,
    registry: true,
    clock: true,
    log: true,
    onFailure: true,
  },
  foreign: { ssl: "tls" },
};
const TOPIC_NAMES: OptionNames<TestTopic> = {
  of: "a topic in startBroker()",
  known: { name: true, partitions: true, configs: true },
  foreign: { topic: "name", numPartitions: "partitions", configEntries: "configs" },
};
const REGISTRY_CONFIG: BrokerConfig = { "odradek.schema.registry.listener": "127.0.0.1:0" };

function checkTopics(topics: TestBrokerOptions["topics"]): void {
  if (!Array.isArray(topics)) {
    throw new Fault("configuration", `Invalid topics: expected an array, found ${typeof topics}`);
  }
  for (const one of topics) {
    if (typeof one !== "object") continue;
    // The result of `topic()` is a valid argument, so serdes are allowed.
    const { key: _key, value: _value, ...options } = one;
    checkOptions<TestTopic>(options, TOPIC_NAMES);
  }
}

interface Composed {
  readonly transport: TestTransport;
  readonly clock: Clock;
  readonly interpose: (endpoint: Endpoint) => Endpoint;
  readonly failure: BrokerFailure;
  readonly config: BrokerConfig;
  readonly security: ListenerSecurity;
  readonly log: TestBrokerOptions["log"];
}

interface TestNode extends ComposedNode<OneThread> {
  /** Undefined: the registry is not configured. Call it after `start`. */
  startRegistry(): Promise<TestRegistry | undefined>;
}

async function compose(options: Composed): Promise<TestNode> {
  const { transport, clock, interpose, failure, config, security, log } = options;
  const node = readSettings(transport.address.port, config, security);
  const files = memoryFiles(clock);
  const logger = brokerLog(log, failure);
  const ports = { files, clock, random: systemRandom, transport };
  const prepared = await prepare(node, { ports, reactors: 1, logger });
  const shared = { progress: MetadataProgress.of(1), brokerEpoch: BrokerEpoch.none() };
  const parts = { node, prepared, logger, ...shared };
  const composed = composeNode({
    ...parts,
    ports,
    standstill: () => undefined,
    // A test that skips weeks would run the watchdog millions of times.
    detectsStalls: false,
    halted: failure.report,
    begin: (main) =>
      new OneThread({
        ...parts,
        ports: { ...ports, jobs: inlineJobs(files, clock) },
        main,
        fatal: failure.report,
        crossing: () => queueMicrotask,
        connection: localSockets,
        makeReactor: (own) => new Reactor({ ...own, interpose }),
      }),
  });
  const startRegistry: TestNode["startRegistry"] = async () => {
    const listener = readHttpListener(node, "odradek.schema.registry");
    const { broker, threads } = composed;
    const link = threads.hosted[0]?.registryLink;
    if (listener === undefined || broker === undefined || link === undefined) return undefined;
    const service = { ...prepared, node, listener, image: () => broker.image, ports, logger };
    // Most tests do not need the registry, or the time that its modules take to load.
    return await (await import("./test_registry.ts")).startRegistry(service, link);
  };
  return { ...composed, startRegistry };
}
