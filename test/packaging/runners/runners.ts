// The test runners of Node.js, and how each runs the files of a folder beside each other.

export interface TestRunner {
  readonly name: string;
  /** What npm installs. */
  readonly packages: readonly string[];
  /** In this folder: ten tests that begin together, and one that comes alone. */
  readonly file: string;
  /** The end of the name under which the runner takes it for tests. */
  readonly ending: string;
  /** Arguments of `node`. */
  readonly command: (folder: string) => readonly string[];
  /** How it says that so many tests have passed. */
  readonly passed: (count: number) => string;
}

/** Each file has ten brokers at once: on a busy machine that takes its time. */
const TIMEOUT_MS = 120_000;

export const TEST_RUNNERS: readonly TestRunner[] = [
  {
    name: "node:test",
    packages: [],
    file: "node_test.mjs",
    ending: ".test.mjs",
    command: (folder) => ["--test", "--test-reporter=tap", `${folder}/*.test.mjs`],
    passed: (count) => `# pass ${count}\n`,
  },
  {
    name: "jest",
    packages: ["jest@30.5.2"],
    file: "jest.cjs",
    ending: ".test.cjs",
    command: (folder) => [
      "node_modules/jest/bin/jest.js",
      `--rootDir=${folder}`,
      "--testMatch=**/*.test.cjs",
      "--maxWorkers=2",
      "--maxConcurrency=10",
      `--testTimeout=${TIMEOUT_MS}`,
    ],
    passed: (count) => `Tests:       ${count} passed, ${count} total`,
  },
  {
    name: "vitest",
    packages: ["vitest@5.1.2"],
    file: "vitest.mjs",
    ending: ".test.mjs",
    command: (folder) => [
      "node_modules/vitest/vitest.mjs",
      "run",
      `--dir=${folder}`,
      "--maxWorkers=2",
      "--maxConcurrency=10",
      `--testTimeout=${TIMEOUT_MS}`,
    ],
    passed: (count) => `Tests  ${count} passed (${count})`,
  },
];
