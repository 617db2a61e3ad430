// A proposed change of a cluster, and what its assessment reports.

import type {
  Acl,
  ConfigChange,
  NewPartitions,
  NewTopic,
  QuotaChange,
  RecordsToDelete,
  ScramMechanism,
} from "@odradek/client";
import type { Unknown } from "../snapshot/unknown.ts";

export interface UserCredential {
  readonly user: string;
  readonly mechanism: ScramMechanism;
}

/** A record that a user enters, or copies from an earlier one. */
export interface ManualWrite {
  readonly topic: string;
  readonly kind: "new" | "copy" | "tombstone";
}

/** The requests that would be sent together. */
export interface ProposedChange {
  readonly createTopic?: readonly Pick<NewTopic, "name" | "configs">[];
  readonly addPartitions?: readonly NewPartitions[];
  readonly deleteTopic?: readonly string[];
  readonly deleteRecords?: readonly RecordsToDelete[];
  readonly writeRecord?: readonly ManualWrite[];
  readonly alterConfig?: readonly ConfigChange[];
  readonly alterQuota?: readonly QuotaChange[];
  readonly setCredential?: readonly (UserCredential & { readonly password: string })[];
  readonly deleteCredential?: readonly UserCredential[];
  readonly createAcl?: readonly Required<Acl>[];
  readonly deleteAcl?: readonly Required<Acl>[];
}

export interface Consequence {
  readonly kind:
    | "lockout"
    | "data-loss"
    | "ineffective-acl"
    | "ineffective-config"
    | "blocks-rollback";
  /** Whether it is probably an accident. Commands then reject it unless a flag allows it. */
  readonly needsOverride: boolean;
  /** One or more sentences, without the final period. */
  readonly message: string;
  /** One sentence for each affected group, if the message summarizes several. */
  readonly risks?: readonly string[];
}

/** The value that a config has after its override is removed. */
export interface InheritedValue extends Pick<ConfigChange, "type" | "name"> {
  readonly key: string;
  readonly value: string | null;
}

/** What the checks of one assessment add to. */
export interface ChangeFindings {
  readonly consequences: Consequence[];
  readonly inherited: InheritedValue[];
  readonly unknown: Unknown[];
}

export interface ChangeAssessment extends ChangeFindings {
  readonly clusterId: string | null;
  /** One message for each permission that the caller lacks. */
  readonly missingPermissions: readonly string[];
}

export interface OverrideOptions {
  readonly allowLockout?: boolean | undefined;
  readonly allowDataLoss?: boolean | undefined;
}

/** Sorts consequences into those that reject a command and those that it only reports. */
export function judgeConsequences(
  consequences: readonly Consequence[],
  { allowLockout = false, allowDataLoss = false }: OverrideOptions,
): Record<"warnings" | "obstacles", string[]> {
  const { warnings = [], obstacles = [] } = Object.groupBy(consequences, (one) => {
    const isAllowed = one.kind === "lockout" ? allowLockout : allowDataLoss;
    return one.needsOverride && !isAllowed ? "obstacles" : "warnings";
  });
  return {
    warnings: warnings.map(({ message }) => message),
    obstacles: obstacles.map((one) => `${one.message}. Use --allow-${one.kind} to proceed anyway`),
  };
}
