// What a release must pass. The other tasks run when their subject changes, and nightly.

import { SCENARIOS } from "../../../test/faults/scenarios.ts";
import { SEEDS } from "../../tasks/faults.ts";
import type { Requirement } from "../../tasks/task.ts";

export interface Step {
  readonly name: string;
  /** The arguments of scripts/run.ts. `{seed}` is new in each check; `{dir}` keeps results. */
  readonly whole: string;
  /** Those of the short form, which shows that the check works. Undefined: it omits the step. */
  readonly short: string | undefined;
  readonly needs?: readonly Requirement[];
}

/** A simulation gets this share of its nightly seeds. */
const SEED_SHARE = 0.1;
/** A machine with two cores is not expected to have these. */
const EXTERNAL: readonly Requirement[] = ["Docker", "Kubernetes"];

const simulations = Object.entries(SEEDS).map(([name, { scheduled }]): Step => {
  const runOf = (seeds: number): string => `simulate --${name} --seeds ${seeds} --from {seed}`;
  const whole = runOf(Math.ceil(scheduled * SEED_SHARE));
  return { name: `simulate-${name.replace(" --", "-")}`, whole, short: runOf(1) };
});

const faults = SCENARIOS.filter(
  ({ needs = [] }) => !needs.some((one) => EXTERNAL.includes(one)),
).map(({ name, needs = [] }): Step => {
  const whole = `faults ${name} --seed {seed}`;
  return { name: `faults-${name}`, whole, short: `${whole} --short`, needs };
});

/** In the order of the bugs that they have found per minute. */
export const STEPS: readonly Step[] = [
  { name: "test", whole: "test", short: "test manifests_test" },
  { name: "failed-seeds", whole: "smoke simulate", short: undefined },
  ...simulations,
  {
    name: "fuzz-log",
    whole: "fuzz-log --seeds 200 --from {seed}",
    short: "fuzz-log --seeds 3 --from {seed}",
  },
  { name: "released-data", whole: "test test/released/", short: "test test/released/data_test" },
  {
    name: "recorded-responses",
    whole: "test test/compatibility/replay/",
    short: "compare-kafka core/cluster",
  },
  ...faults,
  {
    name: "kafka-suite",
    whole: "kafka-suite --quick --reuse-processes --jobs 4 --dir {dir}",
    short: "kafka-suite --quick --reuse-processes --dir {dir} HeartbeatRequestTest",
    needs: ["Kafka", "namespaces"],
  },
  { name: "install", whole: "check-install", short: "check-install" },
  { name: "archive", whole: "check-archive", short: undefined, needs: ["Linux"] },
  {
    name: "debian",
    whole: "check-debian",
    short: undefined,
    needs: ["root", "namespaces", "debootstrap", "kcat", "MinIO", "MIT Kerberos"],
  },
];
