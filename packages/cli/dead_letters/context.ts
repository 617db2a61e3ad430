// What the verbs of `dead-letters` work with.

import type { Cluster } from "@odradek/client";
import type { ConnectionProfile } from "../profiles/selection.ts";
import type { RegistryFlags } from "../schemas/registry_flags.ts";
import type { Terminal } from "../terminal.ts";
import type { ChoiceFlags } from "./choice.ts";

/** All verbs together; each declares those that it knows. */
export interface DeadLettersFlags extends ChoiceFlags, RegistryFlags {
  readonly topic: string;
  readonly json?: boolean;
  readonly maxMessages?: number;
  readonly keyDeserializer?: string;
  readonly valueDeserializer?: string;
  readonly formatterProperty?: ReadonlyMap<string, string>;
  readonly execute?: boolean;
  readonly dryRun?: boolean;
  readonly keepTimestamps?: boolean;
}

export interface DeadLettersContext {
  readonly cluster: Cluster;
  readonly flags: DeadLettersFlags;
  readonly terminal: Terminal;
  readonly profile: ConnectionProfile | undefined;
}

export type DeadLettersVerb = (context: DeadLettersContext) => Promise<void>;
