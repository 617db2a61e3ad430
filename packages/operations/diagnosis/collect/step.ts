// A step collects some files of a report from a running cluster.

import type { AccessOperation } from "@odradek/protocol/acls";

export type FileContent = string | Uint8Array | AsyncIterable<Uint8Array>;

/** Adds a file to the report. `source` overrides that of the step. */
export type Save = (file: string, content: FileContent, source?: string) => Promise<void>;

/** Records why a file or folder is missing. */
export type Miss = (file: string, thrown: unknown) => void;

/** Marks a step that is cheap enough for every health check. */
export interface StateRead {
  /** What is reported as not checked if the step fails. */
  readonly subjects: readonly string[];
  /** Permissions on the cluster. A health check skips the step without them: denials are logged. */
  readonly needs?: readonly AccessOperation[];
  /** Set if it needs an active controller. Without one, it would block its connection. */
  readonly isForwarded?: true;
}

export interface ReportStep {
  /** The heading under which its progress is printed: `config`, `nodes`. */
  readonly section: string;
  /** Its own line of progress: `broker 1`. */
  readonly name: string;
  /** The folder of its files, which the manifest names if there are none. */
  readonly folder: string;
  readonly source: string;
  readonly limitMs: number;
  /** Set if controllers cannot serve it. */
  readonly isOfBrokers?: true;
  readonly state?: StateRead | undefined;
  /** Throws or calls `miss` if something is missing. Files that it has saved are kept. */
  collect(save: Save, signal: AbortSignal, miss: Miss): Promise<void>;
}
