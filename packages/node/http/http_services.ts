// The main thread's side of a node's HTTP services. It binds their ports, supervises their threads
// and passes them the metadata that they need. It never handles an HTTP request.

import type { MessagePort } from "node:worker_threads";
import { Fault, moduleBeside } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import {
  bindAddress,
  type NodeConfig,
  type NodeConfigSources,
} from "@odradek/metadata/configs/mod";
import type { Logger, LoggingOptions } from "@odradek/network";
import type { MemoryPlan } from "../memory/plan.ts";
import type { Family } from "../metrics/family.ts";
import { systemPorts } from "../ports.ts";
import type { Prepared } from "../prepare.ts";
import type { Threads } from "../threads.ts";
import { serviceFamilies } from "./families.ts";
import { topicRulesReader } from "./produce/topic_rules.ts";
import { ServicePort } from "./service_port.ts";
import { serviceUrl } from "./service_url.ts";
import { type ConfiguredService, REGISTRY } from "./services.ts";
import { ServiceSupervisor } from "./supervisor.ts";
import type { MainServices } from "./thread/messages.ts";

export interface HttpServicesOptions {
  readonly node: NodeConfig;
  readonly memory: MemoryPlan;
  readonly sources: NodeConfigSources;
  readonly prepared: Pick<Prepared, "clusterId" | "places">;
  /** Ports that the node's listeners will open. */
  readonly taken: readonly number[];
  readonly logging: Omit<LoggingOptions, "thread">;
  readonly logger: Logger;
}

interface BoundService {
  readonly service: ConfiguredService;
  readonly port: ServicePort;
}

interface RunningBroker {
  readonly broker: { readonly image: ClusterImage };
  readonly threads: Pick<Threads, "follow" | "reactorCount" | "serveRegistry">;
}

export class HttpServices {
  readonly #bound: readonly BoundService[];
  readonly #options: HttpServicesOptions;
  readonly #supervisors = new Map<string, ServiceSupervisor>();

  private constructor(bound: readonly BoundService[], options: HttpServicesOptions) {
    this.#bound = bound;
    this.#options = options;
  }

  /** Throws Fault if a configured port is in use, or a TLS file cannot be used. */
  static async bind(
    services: readonly ConfiguredService[],
    options: HttpServicesOptions,
  ): Promise<HttpServices> {
    const bound: BoundService[] = [];
    for (const service of services) {
      const port = await bindService(service, options);
      if (port !== undefined) bound.push({ service, port });
    }
    return new HttpServices(bound, options);
  }

  /** By the name of the service. */
  get urls(): ReadonlyMap<string, string> {
    return new Map(
      this.#bound.map(({ service: { name, listener }, port: { address } }) => {
        return [name, serviceUrl(this.#options.node, listener, address)];
      }),
    );
  }

  /** Call it once the broker serves clients: its image then has all users and ACLs. */
  start({ broker, threads }: RunningBroker): void {
    const { sources, prepared, logging, logger } = this.#options;
    const { clusterId, places } = prepared;
    const hasRegistry = this.#bound.some(({ service }) => service.name === REGISTRY);
    for (const { service, port } of this.#bound) {
      const { name, listener } = service;
      const supervisor = new ServiceSupervisor({
        service,
        port,
        entry: moduleBeside(import.meta.url, "thread/main"),
        data: {
          ...{ name, sources, clusterId, places, hasRegistry },
          listener: { ...listener, address: port.address },
          logging: { ...logging, thread: name },
        },
        image: () => broker.image,
        main: this.#mainServices({ broker, threads }),
        logger,
      });
      this.#supervisors.set(name, supervisor);
      supervisor.start();
    }
    const follow = (): void => this.#supervisors.forEach((one) => one.followMetadata());
    threads.follow({ follow, restore: follow });
  }

  families(): Promise<Family[]> {
    return serviceFamilies(this.#supervisors);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#supervisors.values()].map((one) => one.stop()));
  }

  #mainServices({ broker, threads }: RunningBroker): MainServices {
    const { node, memory } = this.#options;
    const { config } = node;
    return {
      lookUp: async (texts) => (await config.lookUp?.(texts)) ?? new Map(),
      connectRegistry: (port: MessagePort) => this.#supervisors.get(REGISTRY)?.accept(port),
      reactorCount: () => threads.reactorCount,
      topicRules: topicRulesReader(node, () => broker.image),
      produceMemoryBytes: () => memory.parts.httpProduce,
      connectReactors: (ports) => threads.serveRegistry(ports),
    };
  }
}

async function bindService(
  { name, listener }: ConfiguredService,
  { node, taken, logger }: HttpServicesOptions,
): Promise<ServicePort | undefined> {
  if (listener.tlsFile !== undefined) {
    // A service's thread only logs its errors, so this one is found here and stops the node.
    const { serviceTls } = await import("./access/tls.ts");
    const parts = { node, listener, config: () => node.config, files: systemPorts().files, logger };
    (await serviceTls(parts))?.close();
  }
  const key = `${listener.prefix}.listener`;
  try {
    return await ServicePort.bind(bindAddress(listener.address, node), { name, taken });
  } catch (cause) {
    if (!(cause instanceof Fault)) throw cause;
    const remedy = `set ${key} to a free address, or disable it with ${key}=`;
    if (listener.isConfigured)
      throw new Fault(cause.kind, `${cause.message}; ${remedy}`, { cause });
    logger.warn(`${cause.message}: it is disabled on this node; ${remedy}`);
    return undefined;
  }
}
