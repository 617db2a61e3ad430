// A broker's life in the cluster: it registers, says at intervals that it lives, is unfenced when
// it has caught up, and hands over what it leads before it stops.

import { type Clock, Fault, type NodeId, reason, sleep, type Uuid } from "@odradek/base";
import { type RegisteredFeature, registeredFeatures } from "@odradek/metadata";
import { type ErrorName, errorName, errors } from "@odradek/protocol/errors";
import { BrokerHeartbeat } from "@odradek/protocol/messages/broker_heartbeat";
import { BrokerRegistration } from "@odradek/protocol/messages/broker_registration";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Logger } from "@odradek/network";
import type { ControllerLink } from "../cluster/controller_link.ts";

export interface AdvertisedListener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

export interface LifecycleOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** Unique to each process. */
  readonly incarnationId: Uuid;
  readonly rack: string | null;
  readonly listeners: readonly AdvertisedListener[];
  /** Static settings that the controller needs, such as the object store. */
  readonly configFeatures?: readonly RegisteredFeature[] | undefined;
  readonly directoryIds: readonly Uuid[];
  /** The failed log directories. Resolves when no thread of this node uses them any more. */
  readonly offlineDirectoryIds: () => Promise<readonly Uuid[]>;
  /** The previous incarnation's epoch if it has shut down cleanly; otherwise -1. */
  readonly previousBrokerEpoch: number;
  /** How long the broker keeps running if it cannot report a failed directory to the controller. */
  readonly directoryFailureMs: number;
  /** Called when the broker cannot continue and the process must exit. */
  readonly halted: (cause: Fault) => void;
  /** The directories that accept no new replicas; undefined if the cluster does not track them. */
  readonly cordonedDirectoryIds: () => readonly Uuid[] | undefined;
  readonly heartbeatMs: number;
  readonly registrationTimeoutMs: number;
  /** `broker.session.timeout.ms`. */
  readonly sessionMs: number;
  readonly controller: ControllerLink;
  /** The metadata offset that all threads of this node have applied. */
  readonly appliedEndOffset: () => number;
  /** Describes a stalled thread that blocks this node; undefined if there is none. */
  readonly standstill: () => string | undefined;
  /** Called with the epoch of each registration, before the broker requests to be unfenced. */
  readonly registered: (brokerEpoch: number) => void;
  /** Called after each heartbeat with the wall time until which the broker stays unfenced. */
  readonly sessionRenewed?: (endMs: number) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

const REGISTRATION_VERSION = 4;
const HEARTBEAT_VERSION = 1;
/** Controllers may be older that know nothing of cordoned directories. */
const HEARTBEAT_VERSION_CORDONED = 2;
const RETRY_MS = 50;
/** While the broker waits to be unfenced, or to be let go. */
const IMPATIENT_MS = 5;
/** The heartbeat interval of a running broker that is fenced, for one session timeout. */
const FENCED_MS = 100;
/** How often it is looked whether a thread moves again. */
const STANDSTILL_MS = 100;
/** How long it keeps still while nothing has changed of which it could tell the controller. */
const PATIENT_MS = 50;

/** Trying again cannot help: what is the matter, and what to do. */
const FINAL: Readonly<Partial<Record<ErrorName, string>>> = {
  INCONSISTENT_CLUSTER_ID:
    "its controllers belong to another cluster; check cluster.id, log.dirs and the configured " +
    "controllers",
  UNSUPPORTED_VERSION:
    "it does not support the cluster's finalized features; run the same version as the cluster",
  INVALID_REGISTRATION: "its registration is invalid; see the controller's log for the reason",
  INVALID_CONFIG:
    "its min.insync.replicas is lower than the cluster's; remove the key, and change the value " +
    "with odradek configs alter --broker-defaults min.insync.replicas=N",
};
/**
 * Errors that are retried, and logged if they outlast a session. Until then a Kafka controller
 * rejects a restarted broker as a duplicate of its previous process.
 */
const PASSING: Readonly<Partial<Record<ErrorName, string>>> = {
  DUPLICATE_BROKER_REGISTRATION:
    "another running broker has the same id; stop it, or give this broker a different node.id",
};

/** What it means for whoever reads the last line of a node that has given up. */
const GIVEN_UP: Readonly<Partial<Record<ErrorName, string>>> = {
  NOT_CONTROLLER:
    "this node cannot reach an active controller (NOT_CONTROLLER). Check that a majority of the " +
    "controllers is running, and see the earlier log lines for TLS, authentication or address " +
    "errors",
};

export class Lifecycle {
  readonly #options: LifecycleOptions;
  #brokerEpoch = -1;
  #isFenced = true;
  /** Undefined unless the running broker is fenced. `sinceMs` is monotonic. */
  #fencing: { readonly sinceMs: number; isLogged: boolean } | undefined;
  /** Undefined unless the controller rejects the broker's epoch. */
  #rejection: { readonly sinceMs: number; isLogged: boolean } | undefined;
  /** Failed directories of which the controller has heard. */
  #told: readonly Uuid[] = [];
  /** Resolves when the next heartbeat should not wait for its time. */
  #hurry = Promise.withResolvers<void>();

  constructor(options: LifecycleOptions) {
    this.#options = options;
  }

  /** The epoch of the current registration; -1 before the first. */
  get brokerEpoch(): number {
    return this.#brokerEpoch;
  }

  /** Resolves when the broker is unfenced. Throws Fault "configuration" if it is rejected. */
  async join(): Promise<void> {
    await this.#register();
    await this.unfence();
  }

  /** Sends heartbeats until the controller unfences the broker. */
  async unfence(): Promise<void> {
    this.#isFenced = true;
    while (this.#isFenced) {
      const applied = this.#options.appliedEndOffset();
      await this.#beat({ wantShutDown: false });
      if (this.#isFenced) await this.#moreThan(applied);
    }
  }

  /**
   * Resolves when more is applied, or after a while. Whoever opens very many partitions needs the
   * processors, and the controller waits for just that.
   */
  async #moreThan(applied: number): Promise<void> {
    const { appliedEndOffset, clock } = this.#options;
    const untilMs = clock.monotonic() + PATIENT_MS;
    do await this.#pause(IMPATIENT_MS);
    while (appliedEndOffset() === applied && clock.monotonic() < untilMs);
  }

  /** Sends heartbeats until the signal aborts, as long as no thread is stalled. */
  async keepAlive(): Promise<void> {
    const { heartbeatMs, signal, logger } = this.#options;
    let intervalMs = heartbeatMs;
    while (!signal.aborted) {
      try {
        await Promise.race([this.#pause(intervalMs), this.#hurry.promise]);
        intervalMs = heartbeatMs;
        // What happens from now on may be too late for this one.
        this.#hurry = Promise.withResolvers();
        await this.#movement();
        const { errorCode, isFenced } = await this.#beat({ wantShutDown: false });
        if (errorCode === 0) intervalMs = this.#intervalMs(isFenced);
      } catch (error) {
        if (signal.aborted) return;
        logger.warn({ err: error }, `Heartbeat failed: ${reason(error)}`);
      }
    }
  }

  /** Returns the time until the next heartbeat, and logs once if the broker stays fenced. */
  #intervalMs(isFenced: boolean): number {
    const { heartbeatMs, sessionMs, clock, logger, nodeId, appliedEndOffset } = this.#options;
    const nowMs = clock.monotonic();
    this.#fencing = isFenced ? (this.#fencing ?? { sinceMs: nowMs, isLogged: false }) : undefined;
    if (this.#fencing === undefined) return heartbeatMs;
    if (nowMs - this.#fencing.sinceMs < sessionMs) return Math.min(heartbeatMs, FENCED_MS);
    if (!this.#fencing.isLogged) {
      logger.warn(
        `Broker ${nodeId} is still fenced after ${sessionMs} ms of heartbeats. It is unfenced ` +
          `when its metadata, now at offset ${appliedEndOffset() - 1}, has caught up; see the ` +
          "earlier log lines for errors in fetching or applying the metadata",
      );
    }
    this.#fencing.isLogged = true;
    return heartbeatMs;
  }

  /** Updates the registration when the cluster can store more of it. The broker's state is kept. */
  async registerAgain(): Promise<void> {
    await this.#register();
  }

  /** Sends the next heartbeat early, because there is a change to report. */
  beatSoon(): void {
    this.#hurry.resolve();
  }

  /**
   * Reports a failed log directory, so that the controller elects other leaders for its replicas.
   */
  async directoryFailed(): Promise<void> {
    const { clock, offlineDirectoryIds, directoryFailureMs: ms, halted, signal } = this.#options;
    try {
      const failed = await offlineDirectoryIds();
      await sleep(clock, ms, signal);
      if (failed.every((id) => this.#told.includes(id))) return;
      const what = `Could not report a failed log directory to the controller within ${ms} ms`;
      const why = "exiting so that other brokers can lead";
      halted(new Fault("network", `${what} (log.dir.failure.timeout.ms): ${why}`));
    } catch (error) {
      // Who stops hands over everything.
      if (!signal.aborted) throw error;
    }
  }

  /** Others must serve what a thread that stands still does not: then the session may end. */
  async #movement(): Promise<void> {
    const { standstill, logger } = this.#options;
    const why = standstill();
    if (why === undefined) return;
    logger.warn(`Heartbeat failed: ${why}`);
    while (standstill() !== undefined) await this.#pause(STANDSTILL_MS);
  }

  /** Performs a controlled shutdown. Resolves when the broker may stop, or after the timeout. */
  async leave(timeoutMs: number): Promise<void> {
    const { clock, logger } = this.#options;
    const deadline = clock.monotonic() + timeoutMs;
    try {
      while (clock.monotonic() < deadline) {
        const { shouldShutDown, errorCode } = await this.#beat({ wantShutDown: true });
        if (shouldShutDown) return;
        // It has been looked for: who could let this broker go is not there.
        if (errorCode === errors.NOT_CONTROLLER.code) {
          return logger.warn("Skipping controlled shutdown: there is no active controller");
        }
        await sleep(clock, IMPATIENT_MS);
      }
      logger.warn(`Controlled shutdown did not complete within ${timeoutMs} ms`);
    } catch (error) {
      logger.warn({ err: error }, `Controlled shutdown failed: ${reason(error)}`);
    }
  }

  async #register(): Promise<void> {
    const { clock, registrationTimeoutMs, sessionMs, nodeId, logger } = this.#options;
    const warnFromMs = clock.monotonic() + sessionMs;
    const deadline = clock.monotonic() + registrationTimeoutMs;
    let told: string | undefined;
    for (;;) {
      const problem = await this.#tryRegister();
      if (problem === undefined) return;
      const why = PASSING[problem as ErrorName];
      if (why !== undefined && problem !== told && clock.monotonic() > warnFromMs) {
        logger.warn({ error: problem }, `Cannot register broker ${nodeId} yet: ${why}`);
        told = problem;
      }
      if (clock.monotonic() > deadline) {
        const what = GIVEN_UP[problem as ErrorName] ?? (why ? `${problem}: ${why}` : problem);
        throw new Fault("network", `Cannot register broker ${nodeId}: ${what}`);
      }
      await this.#pause(RETRY_MS);
    }
  }

  /** Undefined: it is registered. Else why not, this time. */
  async #tryRegister(): Promise<string | undefined> {
    const options = this.#options;
    let answer: Response<typeof BrokerRegistration>;
    try {
      answer = await options.controller.ask(BrokerRegistration, REGISTRATION_VERSION, {
        brokerId: options.nodeId,
        clusterId: options.clusterId,
        incarnationId: options.incarnationId,
        listeners: options.listeners,
        features: registeredFeatures().concat(options.configFeatures ?? []),
        rack: options.rack,
        logDirs: options.directoryIds,
        previousBrokerEpoch: BigInt(options.previousBrokerEpoch),
      });
    } catch (error) {
      return reason(error);
    }
    if (answer.errorCode === 0) {
      const brokerEpoch = Number(answer.brokerEpoch);
      if (brokerEpoch === this.#brokerEpoch) return undefined;
      this.#brokerEpoch = brokerEpoch;
      options.registered(brokerEpoch);
      return undefined;
    }
    const error = errorName(answer.errorCode);
    const why = FINAL[error];
    if (why !== undefined) {
      const message = `The controller rejected broker ${options.nodeId} (${error}): ${why}`;
      throw new Fault("configuration", message);
    }
    return error;
  }

  async #beat({ wantShutDown }: { readonly wantShutDown: boolean }) {
    const { controller, nodeId, appliedEndOffset, offlineDirectoryIds } = this.#options;
    const offlineLogDirs = await offlineDirectoryIds();
    const cordonedLogDirs = this.#options.cordonedDirectoryIds();
    const version = cordonedLogDirs ? HEARTBEAT_VERSION_CORDONED : HEARTBEAT_VERSION;
    const sessionEndMs = this.#options.clock.monotonic() + this.#options.sessionMs;
    const answer = await controller.ask(BrokerHeartbeat, version, {
      brokerId: nodeId,
      brokerEpoch: BigInt(this.#brokerEpoch),
      currentMetadataOffset: BigInt(appliedEndOffset() - 1),
      wantFence: false,
      wantShutDown,
      offlineLogDirs,
      ...(cordonedLogDirs && { cordonedLogDirs }),
    });
    if (answer.errorCode === 0) {
      this.#isFenced = answer.isFenced;
      this.#told = offlineLogDirs;
      this.#options.sessionRenewed?.(answer.isFenced ? 0 : sessionEndMs);
    }
    if (answer.errorCode === 0) this.#rejection = undefined;
    else if (answer.errorCode === errors.STALE_BROKER_EPOCH.code) this.#logStaleEpoch();
    return answer;
  }

  /** Waits for a session first, because a heartbeat can overlap with `registerAgain`. */
  #logStaleEpoch(): void {
    const { clock, sessionMs, logger, nodeId } = this.#options;
    this.#rejection ??= { sinceMs: clock.monotonic(), isLogged: false };
    if (this.#rejection.isLogged || clock.monotonic() - this.#rejection.sinceMs < sessionMs) return;
    this.#rejection.isLogged = true;
    logger.warn(
      `The controller rejects the heartbeats of broker ${nodeId} (STALE_BROKER_EPOCH): it was ` +
        "unregistered, or another process has registered with its id. To use this broker again, " +
        "stop any such process, and restart this one",
    );
  }

  #pause(ms: number): Promise<void> {
    return sleep(this.#options.clock, ms, this.#options.signal);
  }
}
