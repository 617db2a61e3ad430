// A broker that runs in a test, as the test sees it.

import type { Cluster, ClusterSettings } from "@odradek/client";
import type { ApiName } from "@odradek/protocol/apis";
import type { ErrorName } from "@odradek/protocol/errors";
import type { TestTls } from "./broker_options.ts";
import type { TestClock } from "./time/test_clock.ts";
import type { RecordsOptions, TestRecord } from "./topic_records.ts";

export interface TestBroker {
  /** `host:port`, for a client's `bootstrap.servers`. */
  readonly address: string;
  /** The URL of the schema registry. Throws Fault "configuration" without the option `registry`. */
  readonly registryUrl: string;
  /** The broker's clock, which the test can advance. */
  readonly clock: TestClock;
  /** The TLS options for clients; undefined without the option `tls`. */
  readonly tls: TestTls | undefined;
  /**
   * Returns a topic's committed records, partition by partition. Throws Fault "configuration" if
   * the topic does not exist. With `count`, it first waits for the topic and for that many records,
   * and throws if they do not arrive in time.
   */
  records(topic: string, options?: RecordsOptions): Promise<TestRecord[]>;
  /** Returns an unsigned OAUTHBEARER token for any user. Default lifetime: one hour. */
  token(user: string, options?: { readonly lifetimeMs?: number }): string;
  /**
   * Returns a client for test setup and assertions. It is a bundled copy with its own classes, so
   * code that imports `@odradek/client` must use that package's `connect(address)`. By default it
   * uses the broker's TLS options, and authenticates as the first user.
   */
  connect(settings?: ClusterSettings): Cluster;
  /**
   * Rejects the next `times` (default 1) requests of an API with a protocol error, without
   * executing them. Faults for one API apply in call order, one per request.
   */
  refuse(api: ApiName, error: ErrorName, times?: number): void;
  /** Executes the next requests of an API, and delays each response by `ms`. */
  delay(api: ApiName, ms: number, times?: number): void;
  /**
   * Closes all connections; clients may reconnect. With an API: executes its next requests, and
   * closes the connection of each instead of responding.
   */
  disconnect(api?: ApiName, times?: number): void;
  /** Stops the broker and discards its data. Throws BrokerFailed after an internal error. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
