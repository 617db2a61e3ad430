// A row of the task table.

export type Requirement =
  | "Kafka"
  | "JDK"
  | "kcat"
  | "Python"
  | "Go"
  | "MIT Kerberos"
  | "Chromium"
  | "nginx"
  | "MinIO"
  | "PostgreSQL"
  | "Redis"
  | "rclone"
  | "strace"
  | "debootstrap"
  | "GNU time"
  | "Prometheus"
  | "promtool"
  | "kafkajs sources"
  | "Linux"
  | "namespaces"
  | "root"
  | "Docker"
  | "Kubernetes";

/** A quick check that a task still works. All run nightly, and .ci/run names those of CI. */
export type Smoke =
  /**
   * The arguments of each short run, split at spaces, and the longest run's usual duration. `{tmp}`
   * is a temporary directory. Runs with `--no-build` share one build.
   */
  | {
      readonly runs: readonly string[];
      readonly seconds: number;
      /** It saturates two cores, so it runs alone. */
      readonly isLoadTest?: boolean;
    }
  /** The suite or script that already runs the task's main code, in CI or nightly. */
  | { readonly coveredBy: string };

export interface Task {
  readonly name: string;
  readonly purpose: string;
  /** Relative to the repository. A module that contains "--help" prints its own help. */
  readonly module: string;
  readonly usage?: string;
  /** Further text for --help. */
  readonly details?: string;
  readonly needs?: readonly Requirement[];
  /** The first arguments with which it also needs root. */
  readonly needsRootFor?: readonly string[];
  /** Required unless the task needs Docker or Kubernetes. */
  readonly smoke?: Smoke;
  /**
   * The arguments of each job of the scheduled workflow. `{seed}` is new in every run. `{dir}` is a
   * folder for results.
   */
  readonly scheduled?: readonly string[];
}

/** What one run of a task needs. `args` are separated by spaces. */
export function needsOf({ needs = [], needsRootFor }: Task, args: string): readonly Requirement[] {
  return needsRootFor?.includes(args.split(" ")[0] ?? "") ? [...needs, "root"] : needs;
}
