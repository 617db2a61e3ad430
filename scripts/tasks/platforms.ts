// Tasks that test other CPUs and operating systems.

import type { Task } from "./task.ts";

export const PLATFORM_TASKS: readonly Task[] = [
  {
    name: "platforms",
    purpose: "Installs and uses the package on emulated arm64, on musl and under Wine",
    module: "test/platforms/main.ts",
    usage: "[--package TARBALL] [--keep] [arm64] [musl] [wine] [native]",
    details:
      "Run .ci/install-emulators first. wine always builds the last commit.\n" +
      "native tests this machine, on any OS and without root. --keep keeps the temporary files.",
    needs: ["Linux", "root", "Python"],
    // Its jobs run `platforms native`.
    smoke: { coveredBy: ".github/workflows/ci.yml" },
    scheduled: ["arm64", "musl", "wine"],
  },
];
