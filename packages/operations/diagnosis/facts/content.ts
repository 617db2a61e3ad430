// The files of a report, as the diagnosis reads them.

export interface ReportContent {
  /** Paths, as in the manifest. */
  readonly names: readonly string[];
  /** Undefined if there is no such file. */
  bytes(name: string): Promise<Buffer | undefined>;
  text(name: string): Promise<string | undefined>;
}
