// The file of a report that tells of all others.

export const MANIFEST = "manifest.json";

export interface ManifestFile {
  /** Where it is in the archive. Of what is missing as a whole: its folder. */
  readonly file: string;
  /** Who has told it, such as `broker 1 at localhost:9092`. */
  readonly source: string;
  readonly bytes: number;
  readonly tookMs: number;
  /** null: nothing is missing. */
  readonly error: string | null;
  /** Why there is nothing to tell, where that is no fault. */
  readonly note?: string;
  /** What the health rules cannot check if there is an `error`. */
  readonly subjects?: readonly string[];
}

/** `off`: not even the names of Kubernetes' secrets. `all`: nothing is masked. */
export type SecretsShown = "off" | "hidden" | "all";

export interface Manifest {
  /** Version of this format. */
  readonly version: 1;
  /** The version of the command that made the report. */
  readonly odradek: string;
  readonly createdMs: number;
  readonly tookMs: number;
  readonly secrets: SecretsShown;
  /** null: no node was asked. */
  readonly servers: string | null;
  readonly files: readonly ManifestFile[];
}
