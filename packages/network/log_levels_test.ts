// Levels of loggers that all threads see.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LogLevels } from "./log_levels.ts";

const test = suite("LogLevels");

test("LogLevels.levelOf is a logger's own level, or that of all", () => {
  const levels = LogLevels.of(["main", "quorum"], "warn");
  levels.set("quorum", "debug");
  levels.set("nobody", "trace");
  assert.equal(["root", "main", "quorum"].map((name) => levels.levelOf(name)), [
    "warn",
    "warn",
    "debug",
  ]);
  levels.set("root", "error");
  levels.set("quorum", undefined);
  assert.equal(["main", "quorum"].map((name) => levels.levelOf(name)), ["error", "error"]);
  const own = ["root", "broker", "controller", "requests", "authorizer", "audit"];
  const kafkas = ["server", "controller", "request.logger", "authorizer.logger"];
  assert.equal(levels.names, [...own, ...kafkas.map((name) => `kafka.${name}`), "main", "quorum"]);
});

test("LogLevels.levelOf a thread is that of its package, which has Kafka's name as well", () => {
  const levels = LogLevels.of(["main", "quorum", "reactor-0"], "info");
  levels.set("kafka.controller", "debug");
  levels.set("broker", "warn");
  levels.set("reactor-0", "trace");
  const told = levels.names.map((name) => `${name}=${levels.levelOf(name)}`);
  assert.equal(told, [
    "root=info",
    "broker=warn",
    "controller=debug",
    "requests=info",
    "authorizer=info",
    "audit=info",
    "kafka.server=warn",
    "kafka.controller=debug",
    "kafka.request.logger=info",
    "kafka.authorizer.logger=info",
    "main=warn",
    "quorum=debug",
    "reactor-0=trace",
  ]);
  levels.set("kafka.server", undefined);
  assert.is(levels.levelOf("main"), "info");
});

test("LogLevels.follow tells of changes that another thread has made", async () => {
  const levels = LogLevels.of(["main"], "info");
  const told: string[] = [];
  const changed = new Promise<void>((resolve) => {
    void levels.follow("main", (level) => {
      told.push(level);
      if (level === "debug") resolve();
    });
  });
  new LogLevels(levels.state).set("main", "debug");
  await changed;
  assert.equal([told[0], told.at(-1)], ["info", "debug"]);
});

test.run();
