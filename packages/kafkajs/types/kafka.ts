// The configuration of `Kafka`.

import type { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import type { logLevel } from "./enums.ts";
import type { logCreator } from "./logging.ts";
import type { Mechanism, SASLOptions } from "./sasl.ts";

export type BrokersFunction = () => string[] | Promise<string[]>;

export interface ISocketFactoryArgs {
  host: string;
  port: number;
  ssl: ConnectionOptions;
  /** Call it when the socket is writable. */
  onConnect: () => void;
}

export type ISocketFactory = (args: ISocketFactoryArgs) => Socket;

/** The retry policy: exponential backoff with jitter. */
export interface RetryOptions {
  /** Maximum backoff, in ms. Default: 30 s. */
  maxRetryTime?: number;
  /** Initial backoff, in ms. Default: 300. */
  initialRetryTime?: number;
  /** Jitter, as a fraction of the backoff. Default: 0.2. */
  factor?: number;
  /** Growth factor of the backoff. Default: 2. */
  multiplier?: number;
  /** Default: 5. */
  retries?: number;
  /** Whether a consumer restarts after its retries are exhausted. */
  restartOnFailure?: (error: Error) => Promise<boolean>;
}

/** All times in ms. */
export interface KafkaConfig {
  /** As `host:port`. A function is called for each attempt to connect. */
  brokers: string[] | BrokersFunction;
  ssl?: ConnectionOptions | boolean;
  sasl?: SASLOptions | Mechanism;
  /** Default: "kafkajs". */
  clientId?: string;
  /** Default: 1 s. */
  connectionTimeout?: number;
  /** Timeout of each authentication request. Default: 10 s, or `requestTimeout` if shorter. */
  authenticationTimeout?: number;
  /** How long before the session expires the client re-authenticates. */
  reauthenticationThreshold?: number;
  /** Default: 30 s. */
  requestTimeout?: number;
  /** Default: true. */
  enforceRequestTimeout?: boolean;
  retry?: RetryOptions;
  socketFactory?: ISocketFactory;
  /** Default: INFO. The environment variable KAFKAJS_LOG_LEVEL takes precedence. */
  logLevel?: logLevel;
  logCreator?: logCreator;
  /** Not in kafkajs: the option of `@odradek/client`. Default: "strict". */
  clusterCheck?: "strict" | "follow" | "off";
}
