// What the scenario needs to know about an application. Each one copies numbers to a topic.

import type { Grant } from "./grants.ts";
import type { Trial } from "./trial.ts";

export interface Application {
  /** Also the name of its user, and the prefix of its topics. */
  readonly name: string;
  /** These three are cells of the manual. Variants of a product share its ACL table. */
  readonly product: string;
  readonly version: string;
  readonly tested: string;
  readonly delivery: "exactly once" | "at least once";
  readonly grants: readonly Grant[];
  /** More lines for a node's server.properties. `registry` is a free `host:port`. */
  nodeConfig?(id: number, registry: string): readonly string[];
  /** Downloads and compiles it, before the cluster starts. Returns the function that starts it. */
  install(): Promise<(trial: Trial) => Promise<Pipeline>>;
}

export interface Pipeline {
  /** Default: produces decimal strings to the topic `NAME.in`. */
  send?(numbers: readonly number[]): Promise<unknown>;
  /** Default: the topic `NAME.out`, whose values begin with the number. */
  readonly output?: {
    readonly topic: string;
    numberOf(value: string | null): number | undefined;
  };
  /** Stops or crashes the application before all nodes are killed. Default: it keeps running. */
  suspend?(): Promise<void>;
  resume?(): Promise<void>;
  /** Further assertions, after the numbers from 0 to `count` - 1 have arrived. */
  verify?(count: number): Promise<void>;
}
