// Tasks that build and check the repository, and write its generated files.

import type { Task } from "./task.ts";

export const PROJECT_TASKS: readonly Task[] = [
  {
    name: "test",
    purpose: "Runs the static checks and the fast suites (`npm test`)",
    module: "scripts/tests/main.ts",
    usage: "[--slow] [PATTERN …]",
    details: "--slow runs the slow suites instead. A pattern selects suites by path.",
  },
  {
    name: "check",
    purpose: "Runs the static checks (`npm run check`)",
    module: "scripts/checks/main.ts",
    usage: "[types] [layers] [style] [lint] [configs] [prose]",
  },
  {
    name: "format",
    purpose: "Formats new files, and the old files that you name (`npm run format`)",
    module: "scripts/checks/format.ts",
    usage: "[FILE …]",
  },
  {
    name: "build",
    purpose: "Compiles the packages for `npm pack` (`npm run build`)",
    module: "scripts/packaging/build.ts",
  },
  {
    name: "write-tasks",
    purpose: "Writes the task tables of scripts/README.md",
    module: "scripts/docs/tasks.ts",
  },
  {
    name: "write-configuration",
    purpose: "Writes docs/reference/configuration.md",
    module: "scripts/docs/configuration.ts",
  },
  {
    name: "write-compatibility",
    purpose: "Writes the API tables of docs/reference/compatibility.md",
    module: "scripts/docs/compatibility.ts",
  },
  {
    name: "write-dashboards",
    purpose: "Writes grafana/dashboards/",
    module: "scripts/dashboards/main.ts",
  },
  {
    name: "write-benchmark-chart",
    purpose: "Redraws the chart of BENCHMARKS.md from its workload table",
    module: "scripts/docs/benchmark_chart.ts",
  },
  {
    name: "check-dashboards",
    purpose: "Validates the dashboards against Grafana's types",
    module: "scripts/dashboards/check_schema.ts",
    usage: "[VERSION …]",
    details: "Installs @grafana/schema, by default 11.0.0 and the latest version.",
  },
  {
    name: "check-queries",
    purpose: "Lists the panels and rules for which a Prometheus has no data",
    module: "scripts/dashboards/check_queries.ts",
    usage: "[--prometheus URL]",
    needs: ["Prometheus"],
  },
  {
    name: "console-screenshots",
    purpose: "Takes a screenshot of every page of the web console",
    module: "test/console/screenshots.ts",
    usage: "[--out FOLDER] [--only REGEX] [--seconds N]",
    needs: ["Chromium"],
  },
];
