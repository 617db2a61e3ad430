// The data and the calls that cross between the main thread and a service's thread.

import type { Server, Socket } from "node:net";
import type { MessagePort } from "node:worker_threads";
import type { AppMetric } from "@odradek/http";
import type { HttpListener, LookUp, NodeConfigSources } from "@odradek/metadata/configs/mod";
import type { LoggingOptions } from "@odradek/network";
import type { Places } from "../../places.ts";
import type { AccessDelta } from "../access/access_image.ts";
import type { TopicRules } from "../produce/topic_rules.ts";

export interface ServiceThreadOptions {
  readonly name: string;
  readonly sources: NodeConfigSources;
  readonly clusterId: string;
  readonly places: Places;
  /** With the bound address. */
  readonly listener: HttpListener;
  readonly hasRegistry: boolean;
  readonly logging: LoggingOptions;
}

/** Transferred to the thread. The accepted connections are paused and unread. */
export interface HandedPort {
  readonly server: Server;
  readonly accepted: readonly Socket[];
}

/** The calls that a service's thread serves. */
export interface ThreadServices {
  follow(delta: AccessDelta): void;
  /** Loads the application. The first `follow` comes before it. */
  open(): Promise<void>;
  serve(port: HandedPort): Promise<void>;
  /** Serves the requests of another service on `port`. */
  accept(port: MessagePort): void;
  appMetrics(): readonly AppMetric[] | undefined;
  ping(): void;
  close(): Promise<void>;
}

/** The calls that the main thread serves. */
export interface MainServices {
  readonly lookUp: LookUp;
  /** Passes the port to `accept` on the registry's thread. */
  connectRegistry(port: MessagePort): void;
  reactorCount(): number;
  topicRules(topic: string): TopicRules | undefined;
  /** The part of the memory plan for the produce API. */
  produceMemoryBytes(): number;
  /** Gives each reactor one of the ports, on which it serves the registry. */
  connectReactors(ports: readonly MessagePort[]): Promise<unknown>;
}
