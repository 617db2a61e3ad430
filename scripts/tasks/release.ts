// Tasks that check a release, and build and test its archives and Debian packages.

import type { Task } from "./task.ts";

export const RELEASE_TASKS: readonly Task[] = [
  {
    name: "release-check",
    purpose: "Runs what a release must pass, at the last commit, and prints what failed",
    module: "scripts/release/check/main.ts",
    usage: "[--short] [--list] [--seed N] [STEP …]",
    details: "It takes at most four hours on two cores. See RELEASING.md.",
    smoke: { coveredBy: "scripts/release/check/check_test.ts" },
  },
  {
    name: "release",
    purpose: "Builds the archives, Debian packages, SBOMs and checksums in dist/release",
    module: "scripts/release/main.ts",
    usage: "[--out DIR] [--tag vVERSION] [--fast] [PLATFORM …]",
    details:
      "Platforms: linux-x64, linux-arm64, darwin-x64, darwin-arm64. --fast compresses less.\n" +
      "--tag requires that version and a clean work tree.",
    needs: ["Linux"],
    smoke: { coveredBy: "scripts/release/release_test.ts" },
    scheduled: [""],
  },
  {
    name: "check-archive",
    purpose: "Runs this machine's release archive, and compares its start with the npm package's",
    module: "test/distribution/archive.ts",
    usage: "[--from DIR] [--baseline COMMAND] [--starts N]",
    details: "Without --from, it builds the release files. --starts 0 skips the comparison.",
    smoke: { coveredBy: "scripts/release/release_test.ts" },
    scheduled: [""],
  },
  {
    name: "check-debian",
    purpose: "Installs, uses, upgrades and purges the package in a minimal Debian under systemd",
    module: "test/distribution/debian.ts",
    usage: "[--from DIR] [--suite bookworm|trixie]",
    details:
      "Needs debootstrap, Debian's keyring and cgroup v2. Without --from, it builds the package.",
    needs: ["root", "namespaces", "debootstrap", "kcat", "MinIO", "MIT Kerberos"],
    smoke: { coveredBy: "scripts/release/release_test.ts" },
    scheduled: ["--suite bookworm", "--suite trixie"],
  },
];
