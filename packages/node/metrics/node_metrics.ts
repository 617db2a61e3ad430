// The metrics and the health of a node. The main thread computes them from memory that the other
// threads write, so that a scrape does not disturb those.

import type { Worker } from "node:worker_threads";
import { systemClock, systemClockWatch, type Timer, type Uuid } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import type { GroupCount } from "@odradek/broker";
import type { QuorumGauges } from "@odradek/controller";
import { type ClusterImage, CONFIG_RESOURCE, configKey, type TopicImage } from "@odradek/metadata";
import {
  LiveConfig,
  type NodeConfig,
  nodeTls,
  type NodeTlsSources,
  topicSetting,
} from "@odradek/metadata/configs/mod";
import { type NodeBounds, startPulse, type ThreadCounters, type TlsStatus } from "@odradek/network";
import type { TrafficReport } from "@odradek/protocol/messages/odradek/traffic_report";
import {
  type AuthenticationProblem,
  authenticationProblems,
} from "@odradek/network/security/sasl/health";
import type { ClientMetricsStore } from "../client_metrics/store.ts";
import { descriptorsMax } from "../resources.ts";
import type { StartProgress } from "../state/state_listener.ts";
import type { Watchdog } from "../watchdog/watchdog.ts";
import { auditFamilies, type AuditFileStatus } from "./families/audit.ts";
import {
  brokerFamilies,
  type BrokerState,
  clusterFamilies,
  reportsCluster,
} from "./families/broker.ts";
import {
  authenticationFamilies,
  certificateFamilies,
  disabledMechanismsFamily,
  failedKeyRefreshesFamily,
  type TlsStatuses,
} from "./families/certificates.ts";
import { boundFamilies, connectionFamilies, type ListeningThread } from "./families/connections.ts";
import { groupFamilies, lagFamilies } from "./families/groups.ts";
import {
  type Hosted,
  hostedPartitions,
  leaderlessPartitions,
  partitionFamilies,
  partitionTroubles,
} from "./families/partitions.ts";
import { processFamilies, threadFamilies, Utilizations } from "./families/process.ts";
import { quorumFamilies } from "./families/quorum.ts";
import { quotaFamilies } from "./families/quotas.ts";
import { requestCounts, requestFamilies } from "./families/requests.ts";
import { isMetadataStale, withStaleness } from "./families/staleness.ts";
import { stallFamilies } from "./families/stalls.ts";
import { diskFamilies, syncFamilies } from "./families/syncs.ts";
import { lossFamilies } from "./families/losses.ts";
import { type DirectoryView, directoryFamilies, trafficFamilies } from "./families/traffic.ts";
import { scrubbingFamilies } from "./families/scrubbing.ts";
import { compactionFamilies } from "./families/compaction.ts";
import { sharePartitionFamilies } from "./families/share/partitions.ts";
import { type MeasuredQueues, queueFamilies } from "./families/share/queues.ts";
import { shareStateFamilies } from "./families/share/state.ts";
import { transactionFamilies } from "./families/transactions.ts";
import type { Family, ScrapeScope } from "./family.ts";
import { type FigureReader, Figures } from "./figures.ts";
import type { LagTable } from "./groups/group_lags.ts";
import type { RecentResult } from "./groups/recent_result.ts";
import {
  type Health,
  liveness,
  MetadataLag,
  partitionHealth,
  readiness,
  replicaHealth,
  withAuthentication,
  withQuorumWarning,
} from "./health.ts";
import { inSlices } from "./in_slices.ts";
import { Rates } from "./rates.ts";
import type { CatchingUp } from "./replicas/catching_up.ts";
import { RequestHistory } from "./traffic/history.ts";
import { Windows } from "./window.ts";

/** The state of the broker that metrics need. */
export interface ToldBroker {
  readonly image: ClusterImage;
  /** -1: the broker is not registered. */
  readonly brokerEpoch: number;
}

/** The sources of metrics that exist once the broker's threads have started. */
export interface ToldParts {
  readonly broker: ToldBroker;
  readonly figures: Pick<FigureReader, "read">;
  readonly directories: () => Promise<readonly DirectoryView[]>;
  readonly groupCounts: Pick<RecentResult<readonly GroupCount[]>, "read">;
  /** Undefined if `odradek.group.lag.metrics` is false. */
  readonly groupLags: Pick<RecentResult<readonly LagTable[]>, "read"> | undefined;
  /** Measures the share groups in a result of `groupCounts`. */
  readonly queues: (groups: readonly GroupCount[] | undefined) => Promise<MeasuredQueues>;
  readonly catchingUp: Pick<CatchingUp, "isOver" | "reason">;
  readonly traffic: (windowMs: number) => Promise<TrafficReport>;
}

export interface NodeMetricsOptions {
  readonly node: Pick<NodeConfig, "nodeId" | "roles"> & NodeTlsSources;
  readonly incarnationId: Uuid;
  /** Counters by the name of the thread. */
  readonly counters: ReadonlyMap<string, ThreadCounters>;
  /** Bounds by the part whose clients they limit: "broker" or "controller". */
  readonly bounds: ReadonlyMap<string, NodeBounds>;
  readonly gauges: QuorumGauges;
  /** The names of listeners, in the order of their numbers. */
  readonly listeners: Readonly<Record<"broker" | "controller", readonly string[]>>;
  /** The worker of a thread; undefined for the main thread. */
  readonly worker: (thread: string) => Worker | undefined;
  /** The directories in which a thread syncs files, in the order of their numbers. */
  readonly directoriesOf: (thread: string) => readonly string[];
  /** End offset of the metadata that all reactors have applied. */
  readonly appliedEndOffset: () => number;
}

export class NodeMetrics {
  readonly history: RequestHistory;
  /** Undefined: the node has no audit file. */
  audit: AuditFileStatus | undefined;
  /** Undefined until a client pushes metrics. */
  clientMetrics: ClientMetricsStore | undefined;
  readonly #options: NodeMetricsOptions;
  readonly #requests = new Windows();
  readonly #lags = new Windows();
  readonly #syncWindows = new Windows();
  readonly #rates = new Rates();
  readonly #utilizations = new Utilizations();
  readonly #descriptorsMax = descriptorsMax();
  readonly #metadataLag = new MetadataLag();
  readonly #tlsListeners: readonly string[];
  #metricsTls: TlsStatus | undefined;
  readonly #pulse: Timer;
  readonly #config: LiveConfig;
  #parts: ToldParts | undefined;
  #watchdog: Pick<Watchdog, "stalls" | "livenessFailures"> | undefined;
  readonly #optional: { families(): Promise<Family[]> }[] = [];
  #state: BrokerState = "starting";

  /** Starts the main thread's signs of life, which `close` ends. */
  constructor(options: NodeMetricsOptions) {
    this.#options = options;
    this.history = new RequestHistory([...options.counters.values()]);
    this.#config = new LiveConfig(options.node.config, options.node.nodeId);
    this.#tlsListeners = nodeTls(options.node).map(({ listener }) => listener);
    const counters = options.counters.get("main");
    this.#pulse = counters === undefined
      ? { cancel: () => undefined }
      : startPulse(systemClock, counters, () => this.#look());
  }

  /** Adds the broker's sources, before it starts. Not called if the node is only a controller. */
  tellOf(parts: ToldParts): void {
    this.#parts = parts;
  }

  watch(watchdog: Pick<Watchdog, "stalls" | "livenessFailures">): void {
    this.#watchdog = watchdog;
  }

  /** Adds the metrics of an optional part: the HTTP services or tiered storage. */
  include(part: { families(): Promise<Family[]> }): void {
    this.#optional.push(part);
  }

  /** Records the state of `odradek.metrics.tls.file`. */
  setMetricsTls(status: TlsStatus): void {
    this.#metricsTls = status;
  }

  /** Sets the state of the broker. */
  become(state: BrokerState): void {
    this.#state = state;
  }

  close(): void {
    this.#pulse.cancel();
    this.clientMetrics?.close();
  }

  get liveness(): Health {
    const nowMs = systemClock.monotonic();
    return liveness(this.#options.counters, nowMs, this.#watchdog?.livenessFailures);
  }

  get readiness(): Health {
    const ready = withQuorumWarning(this.#lookReady(), this.#options.gauges);
    return withAuthentication(ready, this.#authenticationProblems());
  }

  #authenticationProblems(): AuthenticationProblem[] {
    const { node, counters } = this.#options;
    return authenticationProblems(node.listeners, [...counters.values()]);
  }

  #lookReady(): Health {
    const { node: { nodeId, roles }, incarnationId, gauges, appliedEndOffset } = this.#options;
    const broker = this.#parts?.broker;
    const self = broker?.image.brokers.get(nodeId);
    const ready = readiness({
      isStopping: this.#state === "stopping",
      controller: roles.controller ? gauges : undefined,
      broker: broker && {
        isRegistered: broker.brokerEpoch >= 0,
        isFenced: self?.incarnationId !== incarnationId || self.isFenced,
        isServing: this.#state === "running",
        appliedEndOffset: appliedEndOffset(),
        knownEndOffset: broker.image.endOffset,
        isBehind: this.#metadataLag.isLong(systemClock.monotonic()),
      },
    });
    return replicaHealth(ready, () => this.#parts?.catchingUp.reason());
  }

  /** How far the node's start is. */
  get progress(): StartProgress {
    const state = this.#state;
    if (state !== "starting") return { state, logsToRecover: 0 };
    const logsToRecover = [...this.#options.counters.values()]
      .reduce((sum, { logsToOpen }) => sum + logsToOpen, 0);
    return { state: logsToRecover > 0 ? "recovering" : state, logsToRecover };
  }

  /** Whether this node can be stopped without harm to partitions. */
  async partitions(): Promise<Health> {
    const image = this.#parts?.broker.image;
    const hosted = image === undefined ? [] : await this.#hosted(image, new Figures([]));
    return partitionHealth(this.readiness, () => partitionTroubles(hosted));
  }

  /** Measures the broker's traffic. Undefined if the node is only a controller. */
  async traffic(windowMs: number): Promise<TrafficReport | undefined> {
    return await this.#parts?.traffic(windowMs);
  }

  /** The current metrics, without those that a busy thread does not answer for in time. */
  async families(scope: ScrapeScope = { hasDetails: true }): Promise<Family[]> {
    const isStale = isMetadataStale(this.#options.gauges);
    return withStaleness(await this.#allFamilies(scope), isStale);
  }

  async #allFamilies(scope: ScrapeScope): Promise<Family[]> {
    const { counters, bounds, gauges, node, worker } = this.#options;
    const nowMs = systemClock.monotonic();
    for (const one of counters.values()) one.watch();
    const threads = [...counters].map(([name, one]) => ({
      name,
      counters: one,
      worker: worker(name),
    }));
    const read = { utilizations: this.#utilizations, windows: this.#lags, nowMs };
    return [
      {
        name: "odradek_build_info",
        help: "Versions of Odradek and Node.js.",
        type: "gauge",
        samples: [{ labels: { version: VERSION, node: process.version }, value: 1 }],
      },
      ...requestFamilies(requestCounts(counters.values()), this.#requests, nowMs),
      ...connectionFamilies(this.#listening(), { rates: this.#rates, nowMs }),
      {
        name: "odradek_clock_steps_total",
        help: "Steps of the wall clock by a second or more, including suspensions of the machine.",
        type: "counter",
        samples: [{ labels: {}, value: systemClockWatch.stepCount }],
      },
      ...boundFamilies(bounds),
      ...quotaFamilies(bounds.values(), systemClock.monotonic()),
      ...certificateFamilies(this.#tlsStatuses()),
      disabledMechanismsFamily(this.#options.counters.values()),
      failedKeyRefreshesFamily(this.#options.counters.values()),
      ...authenticationFamilies(node.listeners, [...counters.values()]),
      ...quorumFamilies({
        gauges,
        isController: node.roles.controller,
        asked: (key) => counters.get("quorum")?.requests.of(key),
        rates: this.#rates,
        nowMs,
      }),
      ...syncFamilies(this.#syncs(), this.#syncWindows, nowMs),
      ...diskFamilies(),
      ...auditFamilies(this.audit),
      ...this.clientMetrics?.families() ?? [],
      ...this.#watchdog === undefined ? [] : stallFamilies(this.#watchdog.stalls),
      ...await this.#brokerFamilies(scope),
      ...(await Promise.all(this.#optional.map((part) => part.families()))).flat(),
      ...processFamilies(this.#descriptorsMax),
      ...await threadFamilies(threads, read),
    ];
  }

  #tlsStatuses(): TlsStatuses {
    const threads = [...this.#options.counters.values()];
    const statuses = new Map(
      this.#tlsListeners.map((name, i) => [name, threads.flatMap((one) => one.tls(i) ?? [])]),
    );
    const own = this.#metricsTls;
    if (own !== undefined) statuses.set("odradek.metrics.listener", [own]);
    return statuses;
  }

  /** The durations of syncs by directory, of all threads together. */
  #syncs(): ReadonlyMap<string, Float64Array> {
    const all = new Map<string, Float64Array>();
    for (const [thread, counters] of this.#options.counters) {
      for (const [i, dir] of this.#options.directoriesOf(thread).entries()) {
        const others = all.get(dir);
        all.set(dir, counters.syncs(i).map((count, at) => count + (others?.[at] ?? 0)));
      }
    }
    return all;
  }

  async #brokerFamilies({ hasDetails, hasLags = hasDetails }: ScrapeScope): Promise<Family[]> {
    if (this.#parts === undefined) return [];
    const { broker: { image }, ...parts } = this.#parts;
    const groupLags = hasLags ? parts.groupLags : undefined;
    const [figures, disks, groups, lags = []] = await Promise.all([
      parts.figures.read(),
      parts.directories(),
      parts.groupCounts.read(),
      groupLags?.read(),
    ]);
    const queues = groupLags === undefined ? new Map() : await parts.queues(groups);
    const hosted = await this.#hosted(image, figures);
    const isReporter = reportsCluster(image, this.#options.node.nodeId);
    const leaderless =
      isReporter && hasDetails ? await inSlices(systemClock, leaderlessPartitions(image)) : [];
    const isServing = this.#state === "running" && figures.isComplete;
    return [
      ...brokerFamilies({
        image,
        appliedEndOffset: this.#options.appliedEndOffset(),
        state: this.progress.state,
        loadErrors: figures.most("metadataLoadErrors"),
      }),
      ...isReporter ? clusterFamilies(image) : [],
      ...partitionFamilies(hosted, { isServing, hasDetails, leaderless }),
      ...transactionFamilies({
        hosted,
        figures,
        timeoutMsMax: this.#config.current.value("transaction.max.timeout.ms"),
        nowMs: systemClock.now(),
      }),
      ...sharePartitionFamilies(figures),
      ...shareStateFamilies(figures),
      ...queueFamilies(queues),
      ...compactionFamilies(figures),
      ...scrubbingFamilies(figures),
      ...trafficFamilies(hasDetails ? hosted : [], figures),
      ...lossFamilies(figures),
      ...directoryFamilies(disks),
      ...groups === undefined ? [] : groupFamilies(groups),
      ...lagFamilies(lags),
    ];
  }

  #hosted(image: ClusterImage, figures: Figures): Promise<Hosted[]> {
    const { nodeId } = this.#options.node;
    this.#config.follow(image);
    const { current } = this.#config;
    const inSyncMin = ({ name }: TopicImage): number => {
      const overrides = image.configs.get(configKey(CONFIG_RESOURCE.topic, name)) ?? new Map();
      return topicSetting("min.insync.replicas", overrides, current);
    };
    return inSlices(systemClock, hostedPartitions({ image, nodeId, inSyncMin, figures }));
  }

  #look(): void {
    if (this.#parts === undefined) return;
    this.history.tick(systemClock.now(), systemClock.monotonic());
    const { endOffset } = this.#parts.broker.image;
    this.#metadataLag.look(systemClock.monotonic(), this.#options.appliedEndOffset(), endOffset);
    // What counts is what is missing after the start, and not when somebody first asks.
    if (!this.#parts.catchingUp.isOver) this.#lookReady();
  }

  #listening(): ListeningThread[] {
    const { counters, listeners } = this.#options;
    return [...counters].filter(([name]) => name !== "main").map(([name, one]) => ({
      processor: name === "quorum" ? 0 : Number(name.replace("reactor-", "")),
      counters: one,
      listeners: name === "quorum" ? listeners.controller : listeners.broker,
    }));
  }
}
