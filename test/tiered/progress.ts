// The progress output of the tiered storage tasks.

export const MB = 1024 * 1024;
const REPORT_MS = 10_000;

export function progress(text: string): void {
  console.log(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${text}`);
}

/** Prints the status periodically, until it is disposed of. */
export function reporting(status: () => string): Disposable {
  return setInterval(() => progress(status()), REPORT_MS);
}

export function megabytes(bytes: number): string {
  return `${Math.round(bytes / MB)} MB`;
}
