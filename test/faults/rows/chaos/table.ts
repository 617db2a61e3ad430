// Prints one line per fault, and writes the outcomes and their latency charts to the report.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Presenter } from "../../presenter.ts";
import { annotate } from "./annotations.ts";
import { latencyChart } from "./latency_chart.ts";
import { headLine, lineFor, type Outcome } from "./outcome.ts";

const PROBLEMS_SHOWN = 10;

/** `grafana` is an address with credentials, or empty. */
export function tablePresenter(report: string, grafana: string): Presenter {
  const startedMs = performance.now();
  const outcomes: Outcome[] = [];
  console.log(headLine());
  return {
    async result({ name, failures, details }) {
      if (details === undefined) {
        console.log(`${name}: the run failed before its verdict`);
        // Compose prints the cause, such as a port that is in use, after all of its progress.
        for (const failure of failures) console.log(`  ${failure.trim().split("\n").at(-1)}`);
        return;
      }
      const outcome = { ...(details as Outcome), problems: failures };
      outcomes.push(outcome);
      console.log(lineFor(outcome));
      for (const problem of failures.slice(0, PROBLEMS_SHOWN)) console.log(`  ${problem}`);
      if (failures.length > 0 && outcome.loadPerCore > 1) {
        console.log(
          `  the load average was ${outcome.loadPerCore} per core, which lengthens waits`,
        );
      }
      await writeFile(join(report, `${name}.svg`), latencyChart(outcome));
      await writeFile(join(report, "outcomes.json"), `${JSON.stringify(outcomes, undefined, 2)}\n`);
      if (grafana !== "") await annotate(grafana, outcome);
    },
    end(results, kept) {
      const good = results.filter(({ failures }) => failures.length === 0).length;
      const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1);
      console.log(`${good} of ${results.length} verdicts are good, after ${minutes} minutes`);
      if (kept) console.log(`The report, with the logs of nodes and clients, is in ${kept}`);
    },
  };
}
