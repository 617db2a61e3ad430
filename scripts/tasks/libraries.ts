// Tasks that test the npm packages with other runtimes and libraries.

import type { Task } from "./task.ts";

export const LIBRARY_TASKS: readonly Task[] = [
  {
    name: "check-install",
    purpose: "Installs the last commit from a git URL, and starts a node from there",
    module: "test/packaging/main.ts",
    usage: "[--from SPEC]",
    details: "CI links the unpacked package with --from; only the scheduled job installs from git.",
    smoke: { coveredBy: "test/packaging/pack_test.ts" },
    scheduled: [""],
  },
  {
    name: "package-managers",
    purpose: "Installs the tarballs with npm, pnpm and Yarn, and loads them in both module formats",
    module: "test/packaging/managers/main.ts",
    usage: "[--no-build] [--only CASE] [npm|pnpm|yarn-1|yarn-4 …]",
    smoke: { coveredBy: "test/packaging/pack_test.ts" },
    scheduled: [""],
  },
  {
    name: "outdated",
    purpose: "Reports updates of the pinned Node.js and of the runtime dependencies",
    module: "scripts/packaging/outdated.ts",
    usage: "[PACKAGE …]",
    details: "Fails for an update of Node.js. Without names, it also fails for an npm advisory.",
    smoke: { coveredBy: "scripts/packaging/outdated_test.ts" },
    scheduled: [""],
  },
  {
    name: "client-runtimes",
    purpose: "Tests the packed @odradek/client on Node.js, Deno and Bun",
    module: "test/packaging/runtimes/main.ts",
    usage: "[--of kafka] [--no-build] [--plain] [RUNTIME …]",
    smoke: { runs: ["--no-build --plain node"], seconds: 40 },
    scheduled: ["", "--of kafka"],
    details: "--plain tests only the installation without native libraries.",
  },
  {
    name: "test-runners",
    purpose: "Tests the packed @odradek/testing under node:test, jest and vitest",
    module: "test/packaging/runners/main.ts",
    usage: "[--no-build] [RUNNER …]",
    smoke: { runs: ["--no-build node:test"], seconds: 15 },
    scheduled: [""],
  },
  {
    name: "throwaway-examples",
    purpose: "Runs the pytest, Go and JUnit examples of `odradek throwaway`",
    module: "test/throwaway/examples.ts",
    usage: "[NAME …]",
    needs: ["Python", "Go", "JDK"],
    smoke: { runs: ["pytest"], seconds: 15 },
    scheduled: [""],
  },
  {
    name: "kafkajs-ecosystem",
    purpose: "Tests @odradek/kafkajs with NestJS and other libraries built on kafkajs",
    module: "test/kafkajs/ecosystem/main.ts",
    usage: "[--no-build] [nest-12|nest-11|others …]",
    smoke: { runs: ["--no-build nest-12"], seconds: 60 },
    scheduled: [""],
  },
  {
    name: "kafkajs-specs",
    purpose: "Runs the specs of kafkajs and lists those that @odradek/kafkajs fails",
    module: "test/kafkajs/main.ts",
    usage:
      "[--client kafkajs|odradek] [--on HOST:PORT,… [--tls …] [--sasl …]] [--of kafka] " +
      "[--named REGEX] [--messages] [--workers N] [--sample] [PATTERN …]",
    details:
      "KAFKAJS_SRC names the sources. Run --client kafkajs first, for the baseline. " +
      "The npm package has no specs, so the smoke run tests only the runner: --sample runs one " +
      "spec of this project instead, on a broker of @odradek/testing.",
    needs: ["kafkajs sources"],
    smoke: { runs: ["--sample"], seconds: 20 },
  },
  {
    name: "library-peers",
    purpose: "Compares batch validation with Java and librdkafka, and patterns with RE2/J",
    module: "test/libraries/main.ts",
    usage: "[--count N] [--seed N] [--keep FOLDER] [codecs] [re2j]",
    needs: ["JDK", "kcat"],
    smoke: { runs: ["--count 100"], seconds: 20 },
    scheduled: ["--seed {seed}"],
  },
  {
    name: "schema-peers",
    purpose: "Compares the schema formats and serdes with other implementations",
    module: "test/schemas/main.ts",
    usage: "[--count N] [--seed N] [--keep FOLDER] [PEER …]",
    details:
      "Peers: avro, protoc, confluent-python, confluent-javascript, kafkajs, franz-go, " +
      "generated. --keep reuses the installations.",
    needs: ["JDK", "Python", "Go"],
    smoke: { runs: ["--count 20 avro"], seconds: 10 },
    scheduled: ["--seed {seed}"],
  },
];
