// Which containers belong to a cluster: by their ports, by their volumes, and with their project.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type ClusterPlaces, containersAt } from "./containers.ts";
import type { InspectedContainer } from "./docker.ts";

const test = suite("report of Docker, containers");

interface Some {
  readonly project?: string;
  readonly port?: number;
  readonly isRunning?: boolean;
  readonly finishedAt?: string;
  readonly volume?: string;
  readonly env?: string;
}

function container(name: string, some: Some): InspectedContainer {
  const { project, port, isRunning = true, finishedAt = "2026-12-23T01:00:00Z" } = some;
  const { volume, env } = some;
  return {
    Id: name,
    Name: `/${name}`,
    Config: {
      Env: env === undefined ? null : [env],
      Labels: project === undefined ? null : { "com.docker.compose.project": project },
    },
    State: {
      Status: isRunning ? "running" : "exited",
      Running: isRunning,
      ExitCode: 0,
      StartedAt: "2026-12-23T00:00:00Z",
      FinishedAt: finishedAt,
    },
    HostConfig: {
      NetworkMode: env === undefined ? "bridge" : "host",
      PortBindings: port === undefined ? null : { "9092/tcp": [{ HostPort: `${port}` }] },
    },
    Mounts: volume === undefined ? null : [{ Source: volume, Destination: "/data" }],
  };
}

function found(all: readonly InspectedContainer[], places: Partial<ClusterPlaces>): string {
  const none = { answering: [], silent: [], directories: [] };
  return containersAt(all, { ...none, ...places })
    .map(({ Id }) => Id)
    .join(" ");
}

test("a port leads to its container, and that to its compose project", () => {
  const all = [
    container("broker", { project: "kafka", port: 9092 }),
    container("controller", { project: "kafka" }),
    container("web", { project: "shop", port: 8080 }),
    container("alone", { port: 9093 }),
    container("other", {}),
  ];
  assert.is(found(all, { answering: [9092] }), "broker controller");
  assert.is(found(all, { answering: [9093] }), "alone");
  assert.is(found(all, { answering: [9094] }), "");
});

test("what has ended counts only where no node answers, and then the last one", () => {
  const ended = { port: 9092, isRunning: false };
  const all = [
    container("old", { ...ended, finishedAt: "2026-10-01T00:00:00Z" }),
    container("last", ended),
  ];
  assert.is(found(all, { answering: [9092] }), "");
  assert.is(found(all, { silent: [9092] }), "last");
  assert.is(found([...all, container("new", { port: 9092 })], { silent: [9092] }), "new");
});

test("a log directory leads to the container that has its volume", () => {
  const all = ["a", "ab"].map((name) => container(name, { volume: `/volumes/${name}` }));
  assert.is(found(all, { directories: ["/volumes/ab/node-1"] }), "ab");
  assert.is(found(all, { directories: ["/volumes/a"] }), "a");
});

test("on the network of the machine a container has the ports of its settings", () => {
  const all = [container("node", { env: "KAFKA_LISTENERS=PLAINTEXT://:9092" })];
  assert.is(found(all, { answering: [9092] }), "node");
  assert.is(found(all, { answering: [909] }), "");
});

test.run();
