// Tasks that build and check the repository, and write its generated files.

import type { Task } from "./task.ts";

export const PROJECT_TASKS: readonly Task[] = [
  {
    name: "test",
    purpose: "Runs the static checks and the fast suites (`npm test`)",
    module: "scripts/tests/main.ts",
    usage: "[--slow] [--no-nightly] [PATTERN …]",
    details: "--slow runs the slow suites instead. A pattern selects suites by path.",
    smoke: { coveredBy: ".ci/run" },
    scheduled: ["--slow"],
  },
  {
    name: "check",
    purpose: "Runs the static checks (`npm run check`)",
    module: "scripts/checks/main.ts",
    usage: "[types] [layers] [style] [lint] [configs] [prose]",
    smoke: { coveredBy: "scripts/tests/main.ts" },
  },
  {
    name: "smoke",
    purpose: "Runs tasks at a small size, to show that they still work",
    module: "scripts/tasks/smoke.ts",
    usage: "[--jobs N] [--no-build] [--verbose] [TASK …]",
    details: "By default it runs all but `bench`. Targets for time and memory are only printed.",
    smoke: { coveredBy: ".ci/run" },
    scheduled: ["", "bench"],
  },
  {
    name: "scheduled",
    purpose: "Prints the jobs of the scheduled workflow, with a new seed",
    module: "scripts/tasks/scheduled.ts",
    smoke: { runs: [""], seconds: 1 },
  },
  {
    name: "format",
    purpose: "Formats new files, and the old files that you name (`npm run format`)",
    module: "scripts/checks/format.ts",
    usage: "[FILE …]",
    smoke: { coveredBy: "scripts/checks/format_test.ts" },
  },
  {
    name: "build",
    purpose: "Compiles the packages for `npm pack` (`npm run build`)",
    module: "scripts/packaging/build.ts",
    smoke: { coveredBy: "test/packaging/pack_test.ts" },
  },
  {
    name: "example",
    purpose: "Runs a project of examples/, or copies it with its packages (`npm run example`)",
    module: "scripts/packaging/examples.ts",
    usage: "NAME [--copy FOLDER]",
    smoke: { coveredBy: "test/packaging/pack_test.ts" },
  },
  {
    name: "write-docs",
    purpose: "Writes the generated reference pages, the benchmark chart and the task tables",
    module: "scripts/docs/main.ts",
    smoke: { coveredBy: "scripts/docs/docs_test.ts" },
  },
  {
    name: "write-dashboards",
    purpose: "Writes grafana/dashboards/, and copies the dashboards and rules into the chart",
    module: "scripts/dashboards/main.ts",
    smoke: { coveredBy: "scripts/dashboards/dashboards_test.ts" },
  },
  {
    name: "check-dashboards",
    purpose: "Validates the dashboards against Grafana's types",
    module: "scripts/dashboards/check_schema.ts",
    usage: "[VERSION …]",
    details: "Installs @grafana/schema, by default 11.0.0 and 13.2.3.",
    smoke: { runs: ["11.0.0"], seconds: 5 },
  },
  {
    name: "check-queries",
    purpose: "Lists the panels and rules for which a Prometheus has no data",
    module: "scripts/dashboards/check_queries.ts",
    usage: "[--prometheus URL]",
    needs: ["Prometheus"],
    smoke: { coveredBy: "scripts/dashboards/check_queries_test.ts" },
  },
  {
    name: "console-screenshots",
    purpose: "Takes a screenshot of every page of the web console",
    module: "test/console/screenshots.ts",
    usage: "[--out FOLDER] [--only REGEX] [--seconds N]",
    needs: ["Chromium"],
    smoke: { runs: ["--out {tmp} --only ^topics-light --seconds 1"], seconds: 40 },
  },
];
