// Prints the results of a scenario's runs.

export interface RunResult {
  /** The name of the case, or of the scenario. */
  readonly name: string;
  /** Empty if the run is clean. */
  readonly failures: readonly string[];
  /** What the scenario has stored in `run.details`. */
  readonly details?: unknown;
}

export interface Presenter {
  result(result: RunResult): void | Promise<void>;
  /** `report` is the folder of the histories and logs, if it is kept. */
  end(results: readonly RunResult[], report: string | undefined): void;
}

export const FAILURES_SHOWN = 20;

export const PLAIN_PRESENTER: Presenter = {
  result({ name, failures }) {
    console.log(`${name} ${failures.length === 0 ? "passed" : "failed"}`);
    for (const failure of failures.slice(0, FAILURES_SHOWN)) console.log(`  ${failure}`);
  },
  end(results, report) {
    const failed = results.filter(({ failures }) => failures.length > 0).length;
    if (results.length > 1) console.log(`${results.length - failed} passed, ${failed} failed`);
    if (report !== undefined) console.log(`The history and the logs are in ${report}`);
  },
};
