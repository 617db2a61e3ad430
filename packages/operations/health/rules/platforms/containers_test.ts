// What the containers of a cluster tell of how its nodes ended, and when that is nothing.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ContainerFacts } from "../../../diagnosis/facts/containers.ts";
import type { ReportFacts } from "../../../diagnosis/facts/facts.ts";
import { containerRemedy, containers } from "./containers.ts";

const test = suite("report findings of containers");

const NOW_MS = Date.parse("2026-12-23T04:00:00Z");

const container = (some: Partial<ContainerFacts> = {}): ContainerFacts => ({
  name: "c",
  service: "broker-1",
  image: "odradek",
  isNode: true,
  status: "running",
  exitCode: 0,
  isOutOfMemory: false,
  startedAt: "2026-12-23T03:00:00Z",
  finishedAt: "2026-12-23T03:50:00Z",
  restarts: 0,
  ports: [],
  mounts: [],
  environment: [],
  ...some,
});

function found(...all: readonly ContainerFacts[]): readonly string[] {
  const manifest = { createdMs: NOW_MS };
  const facts = { containers: all, manifest } as unknown as ReportFacts;
  return containers(facts).map((one) => `${one.subject}: ${one.message} → ${one.remedy}`);
}

const START = "docker compose up --detach broker-1";

const CASES: readonly (readonly [string, Partial<ContainerFacts>, string | undefined])[] = [
  ["runs", {}, undefined],
  ["is no node", { isNode: false, status: "exited", exitCode: 1 }, undefined],
  [
    "needed more memory than it may have",
    { status: "exited", exitCode: 137, isOutOfMemory: true, memoryLimitBytes: 300 << 20 },
    "it has exited: it needed more memory than 300 MB → " +
      `raise its memory limit (mem_limit), then ${START}`,
  ],
  ["was killed", { status: "exited", exitCode: 137 }, `it has exited: it was killed → ${START}`],
  [
    "fails at each start",
    { status: "restarting", exitCode: 1, lastWords: "no space" },
    "it is in a restart loop: exit status 1; its log ends with: no space → " +
      `fix the error in its log, then ${START}`,
  ],
  [
    "could not be started",
    { status: "created", exitCode: 127, error: "port is taken" },
    `it was never started: port is taken → ${START}`,
  ],
  ["is paused", { status: "paused" }, "it is paused → docker unpause c"],
  [
    "is sick",
    { health: { status: "unhealthy", failures: 3, lastOutput: "no answer" } },
    "its health check fails: no answer → see its log for details",
  ],
  [
    "was restarted",
    { restarts: 2 },
    "it exited and was restarted 2 times → its log shows why it exited, unless it was killed " +
      "(dmesg)",
  ],
  ["was restarted long ago", { restarts: 2, finishedAt: "2026-12-20T00:00:00Z" }, undefined],
];

for (const [what, some, expected] of CASES) {
  test(`a container that ${what}`, () => {
    const all = found(container(some), container({ name: "other" }));
    assert.equal(all, expected === undefined ? [] : [`container c: ${expected}`]);
  });
}

test("one that was stopped, or has a successor, is no message beside others that run", () => {
  const of = (status: string, exitCode: number, id: number) =>
    container({ status, exitCode, environment: [`KAFKA_NODE_ID=${id}`] });
  assert.equal(found(of("running", 0, 1), of("exited", 1, 1), of("exited", 0, 2)), []);
});

test("a cluster that was stopped as a whole is told in one finding", () => {
  const stopped = ["a", "b"].map((service) =>
    container({ name: `p-${service}-1`, service, status: "exited" }),
  );
  assert.equal(found(...stopped), [
    "containers: no node is running, and 2 containers (p-a-1, p-b-1) exited cleanly → " +
      "docker compose start a b",
  ]);
});

test("where no process listens, the container that did is named", () => {
  const ports = ["127.0.0.1:19092->9092/tcp"];
  const ended = container({ status: "exited", ports });
  assert.is(containerRemedy(19092, [ended]), `its container c was stopped: ${START}`);
  assert.match(
    containerRemedy(19092, [{ ...ended, exitCode: 1 }]) ?? "",
    /^its container c is not running/,
  );
  assert.is(containerRemedy(9092, [ended]), undefined);
  assert.is(containerRemedy(19092, [ended, container({ ports })]), undefined);
});

test.run();
