// What defines a kind of coordinator. `requests/coordinator_kinds.ts` lists the kinds.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Operation, Resource } from "@odradek/network";
import type { ErrorName } from "@odradek/protocol/errors";
import type { InternalTopic } from "../cluster/internal_topics/definitions.ts";
import type { Driver, DriverServices } from "./driver.ts";
import type { Fold, FoldTypes } from "./fold.ts";
import type { CoordinatorSettings } from "./runtime/settings.ts";

/** How FindCoordinator treats the keys of one kind of coordinator. */
export interface KeyLookup {
  /** The first version of the request that may use the key type. */
  readonly since: number;
  /** The caller needs this permission on `resource(key)`, and gets `denial` without it. */
  readonly operation: Operation;
  resource(key: string): Resource;
  readonly denial: ErrorName;
  /** The form of a key that is hashed. Throws Refusal if the key is invalid. Default: the key. */
  normalize?(key: string): string;
}

/** Everything in which one kind of coordinator differs from others. */
export interface CoordinatorKind<T extends FoldTypes = FoldTypes> {
  /** The key type in FindCoordinator. */
  readonly keyType: number;
  readonly lookup: KeyLookup;
  /** The internal topic that keeps the state. */
  readonly topic: InternalTopic;
  readonly fold: Fold<T>;
  /** Creates the driver that all coordinators of this kind in a reactor share. */
  driver(services: DriverServices): Driver<T>;
  settings(config: ResolvedConfig): CoordinatorSettings<T["settings"]>;
}
