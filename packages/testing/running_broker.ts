// The broker of a test, over the parts that `compose_broker.ts` has started.

import { addressText, Fault } from "@odradek/base";
import { type Cluster, type ClusterSettings, connect } from "@odradek/client";
import { checkOptions } from "@odradek/client/internal";
import { unsecuredToken } from "@odradek/network/security/sasl/client/unsecured_token";
import type { ApiName } from "@odradek/protocol/apis";
import type { ErrorName } from "@odradek/protocol/errors";
import type { BrokerFailure } from "./broker_failed.ts";
import type { TestTls } from "./broker_options.ts";
import type { PlannedFaults } from "./planned_faults.ts";
import { clientSecurity, type ListenerSecurity } from "./security/listener_security.ts";
import type { TestBroker } from "./test_broker.ts";
import type { TestRegistry } from "./test_registry.ts";
import type { TestClock } from "./time/test_clock.ts";
import type { TestTransport } from "./test_transport.ts";
import { awaitRecords, type RecordsOptions, recordsOf, type TestRecord } from "./topic_records.ts";

export interface RunningParts {
  readonly clock: TestClock;
  readonly transport: TestTransport;
  readonly faults: PlannedFaults;
  readonly failure: BrokerFailure;
  readonly security: ListenerSecurity;
  readonly registry: TestRegistry | undefined;
  /** Stops the node. */
  readonly stop: () => Promise<void>;
}

export class RunningBroker implements TestBroker {
  readonly address: string;
  readonly clock: TestClock;
  readonly tls: TestTls | undefined;
  readonly #parts: RunningParts;
  #closing: Promise<void> | undefined;

  constructor(parts: RunningParts) {
    this.#parts = parts;
    this.address = addressText(parts.transport.address);
    this.clock = parts.clock;
    this.tls = parts.security.tls;
  }

  get registryUrl(): string {
    const url = this.#parts.registry?.url;
    if (url !== undefined) return url;
    const remedy = "start it with startBroker({ registry: true })";
    throw new Fault("configuration", `This broker has no schema registry; ${remedy}`);
  }

  async records(topic: string, options: RecordsOptions = {}): Promise<TestRecord[]> {
    if (typeof topic !== "string") {
      throw new Fault("configuration", `Invalid topic: expected its name, found ${typeof topic}`);
    }
    checkOptions(options, { of: "records()", known: { count: true, timeoutMs: true } });
    const { transport, clock } = this.#parts;
    const read = () => recordsOf(topic, { socket: transport.connectInProcess(), clock });
    return await (options.count === undefined ? read() : awaitRecords(topic, read, options));
  }

  token(user: string, options: { readonly lifetimeMs?: number } = {}): string {
    checkOptions(options, { of: "token()", known: { lifetimeMs: true } });
    const { lifetimeMs = 3_600_000 } = options;
    const lifetimeSeconds = lifetimeMs / 1000;
    return unsecuredToken({ claims: { sub: user }, lifetimeSeconds }, this.clock);
  }

  connect(settings?: ClusterSettings): Cluster {
    return connect(this.address, { ...clientSecurity(this.#parts.security), ...settings });
  }

  refuse(api: ApiName, error: ErrorName, times = 1): void {
    this.#parts.faults.plan(api, { kind: "refuse", error }, times);
  }

  delay(api: ApiName, ms: number, times = 1): void {
    this.#parts.faults.plan(api, { kind: "delay", ms }, times);
  }

  disconnect(api?: ApiName, times = 1): void {
    if (api === undefined) this.#parts.transport.cutAll();
    else this.#parts.faults.plan(api, { kind: "disconnect" }, times);
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const { transport, stop, failure, registry } = this.#parts;
    await registry?.close();
    await transport.close();
    await stop();
    failure.check();
  }
}
