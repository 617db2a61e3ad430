// Circles among imports.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkBrokerFolders, checkCircles, checkTestFolders } from "./circles.ts";

const test = suite("checkCircles");

const source = (path: string, ...imports: readonly string[]) => ({
  path,
  text: imports.map((target) => `import type { X } from "${target}";`).join("\n"),
});
const straight = [source("packages/log/a.ts", "./b.ts"), source("packages/log/b.ts", "node:fs")];
const round = [
  source("packages/raft/c.ts", "@odradek/log/b"),
  source("packages/log/b.ts", "./sub/a.ts"),
  source("packages/log/sub/a.ts", "@odradek/raft/c"),
];

test("finds a circle of types, also through other packages", () => {
  assert.equal(checkCircles(straight), []);
  const [found = "", ...others] = checkCircles(round);
  assert.ok(found.startsWith("log/b.ts → log/sub/a.ts → raft/c.ts → …"), found);
  assert.equal(others, []);
});

test("test folders may not import each other, even through different files", () => {
  const file = (path: string, target = "") => ({
    path: `test/${path}`,
    text: `import "../${target}"`,
  });
  const oneWay = [file("a/x.ts", "b/y.ts"), file("a/y.ts"), file("b/y.ts")];
  assert.equal(checkTestFolders(oneWay), []);
  assert.match(`${checkTestFolders([...oneWay, file("b/x.ts", "a/y.ts")])}`, "test/a → test/b");
  assert.equal(checkTestFolders([...oneWay, file("harness/x.ts", "a/y.ts")]), [
    "test/harness may not import test/a",
  ]);
});

test("the broker's folders and features may not import each other", () => {
  const file = (path: string, ...targets: string[]) =>
    source(`packages/broker/${path}.ts`, ...targets.map((one) => `@odradek/broker/${one}`));
  const layered = [
    file("replica/state"),
    file("replica/state_test", "features/a/x"),
    file("features/a/x", "replica/state", "features/b/y"),
    file("features/a/y"),
    file("features/b/y"),
    file("main", "features/a/x"),
  ];
  const withFile = (path: string, target: string) =>
    `${checkBrokerFolders([...layered, file(path, target)])}`;
  assert.equal(checkBrokerFolders(layered), []);
  assert.match(withFile("replica/fetch", "features/b/y"), "broker/features → broker/replica");
  assert.match(withFile("features/b/x", "features/a/y"), "features/a → broker/features/b");
  assert.match(withFile("replica/fetch", "main"), "broker/main.ts");
});

test.run();
