// How a test wants its broker.

import type { TestClock } from "./time/test_clock.ts";

export interface TestBrokerOptions {
  /** The port of 127.0.0.1 on which clients reach the broker. Default: a free one. */
  readonly port?: number;
  /** Topics to create at startup. */
  readonly topics?: readonly (string | TestTopic)[];
  /** Kafka broker configuration, such as `{ "auto.create.topics.enable": false }`. */
  readonly config?: BrokerConfig;
  /** Requires TLS, with a new self-signed certificate; "mutual" also requires a client's. */
  readonly tls?: boolean | "mutual";
  /**
   * Requires SASL. The users authenticate with PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. OAUTHBEARER
   * accepts the unsigned tokens of `broker.token`.
   */
  readonly sasl?: { readonly users: Readonly<Record<string, string>> };
  /** Starts a schema registry on a free port. It follows `tls` and `sasl`: see `registryUrl`. */
  readonly registry?: boolean;
  /** Brokers that share a clock advance together. Default: a new clock. */
  readonly clock?: TestClock;
  /** Called with each line of the broker's log. Default: the log is discarded. */
  readonly log?: (line: string) => void;
  /** Called at once if an internal error stops the broker. `close` then throws that error too. */
  readonly onFailure?: (error: Error) => void;
}

/** PEM strings, named as in the TLS options of Node.js, kafkajs and `@odradek/client`. */
export interface TestTls {
  /** The certificate that clients must trust. */
  readonly ca: string;
  /** With `tls: "mutual"`, the client certificate. Its subject is `CN=client`. */
  readonly cert?: string;
  readonly key?: string;
}

export interface TestTopic {
  readonly name: string;
  /** Default: `num.partitions`, which defaults to 1. */
  readonly partitions?: number;
  /** Kafka topic configuration, such as `{ "cleanup.policy": "compact" }`. */
  readonly configs?: BrokerConfig;
}

/** Values by Kafka configuration key. */
export type BrokerConfig = Readonly<Record<string, string | number | boolean>>;
