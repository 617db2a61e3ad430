// What a row of the table of extension state declares.

import type { NodeRole } from "@odradek/protocol/node_apis";
import type { ValueCodec } from "./codec.ts";

/** "cluster" stands for the cluster-wide broker configs. */
export type StateResource = "topic" | "group" | "cluster";

export interface StateKind<Value = unknown> {
  readonly resource: StateResource;
  /** The config key. If it ends with a period, it is the prefix of a family of keys. */
  readonly key: string;
  /**
   * - hidden: only the controller writes it, and DescribeConfigs omits it.
   * - kept: a documented config that survives an AlterConfigs request that omits it.
   * - ordinary: a documented config, which the config catalogue validates.
   */
  readonly access: "hidden" | "kept" | "ordinary";
  readonly codec: ValueCodec<Value>;
  /** The newest format that this release reads. */
  readonly version: number;
  /** Absent if a node that does not implement this state does no harm. */
  readonly requires?: NodeRequirement;
  readonly rollback: RollbackRule | { readonly effect: "none"; readonly reason: string };
  /** What happens while a value is unreadable, and how to repair it. */
  readonly ifUnreadable?: { readonly effect: string; readonly repair: string };
}

/** The state cannot be created beside a node below the level, nor can such a broker register. */
export interface NodeRequirement {
  /** The level of the feature `odradek.extensions`. */
  readonly level: number;
  readonly roles: readonly NodeRole[];
  /** Completes "while topic orders …". */
  readonly condition: string;
}

export interface RollbackRule {
  readonly effect: "blocks" | "warns";
  /** The code of the finding in `odradek migrate status --to kafka`. */
  readonly code: "tiered-topic" | "incomplete-restore" | "mirror" | "balancing" | "odradek-config";
  /** What the names of this state's entries denote. Absent if users do not know them by name. */
  readonly noun?: string;
  /** A sentence without its period. With `noun`, it ends where the affected names follow. */
  readonly problem: string;
  readonly remedy: string;
}
