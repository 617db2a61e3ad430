// Where replicas lie and new ones go.

import { nodeId } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../testing/images.ts";
import { logDirectory } from "../testing/directories.ts";
import { LogDirectories, PREFERENCES_MAX } from "./log_directories.ts";

const test = suite("partitions/log_directories");

const blank = (number: number) => logDirectory(`/data/${number}`, { id: testUuid(number) });
let [a, b, c] = [blank(1), blank(2), blank(3)];
test.before.each(() => void ([a, b, c] = [blank(1), blank(2), blank(3)]));

test("LogDirectories.placeOf finds a replica where it lies, whatever is assigned", () => {
  const holding = logDirectory("/data/9", { id: testUuid(9), replicas: ["t-0"] });
  const directories = new LogDirectories([a, holding]);
  assert.is(directories.placeOf("t-0", a.id), holding);
  assert.is(directories.placeOf("t-1", a.id), a);
});

test("LogDirectories.placeOf follows the assignment, if it is one of this broker's", () => {
  const directories = new LogDirectories([a, b, c]);
  assert.is(directories.placeOf("t-0", c.id), c);
  assert.is(directories.placeOf("t-1", c.id), c);
  assert.is(directories.placeOf("t-2", testUuid(77)), a);
});

test("LogDirectories.placeOf spreads what is not assigned", () => {
  const directories = new LogDirectories([a, b, c]);
  directories.placeOf("t-0", b.id);
  const places = ["t-1", "t-2", "t-3", "t-4", "t-5"].map((name) =>
    directories.placeOf(name, undefined).path
  );
  assert.equal(places, [a, c, a, b, c].map(({ path }) => path));
});

test("LogDirectories.placeOf makes nothing in cordoned directories while there are others", () => {
  const directories = new LogDirectories([a, b]);
  const cordoned = [a.id];
  const places = ["t-0", "t-1"].map((name) => directories.placeOf(name, undefined, cordoned));
  assert.equal(places, [b, b]);
  assert.is(directories.placeOf("t-2", undefined, [a.id, b.id]), a, "it has been decided");
});

test("LogDirectories.placeOf counts the replicas of all reactors, opened or not", () => {
  const holding = logDirectory("/data/9", { id: testUuid(9), replicas: ["old-0"] });
  const places = [0, 1, 2, 3].map((i) => new LogDirectories([holding, a, b]).placeOf(`t-${i}`));
  assert.equal(places, [a, b, holding, a]);
});

test("LogDirectories.placeOf ignores a preference that is evicted, used or cordoned", () => {
  const directories = new LogDirectories([a, b]);
  for (let partition = 0; partition < PREFERENCES_MAX; partition++) {
    directories.prefer({ topic: "t", partition, directoryId: b.id });
  }
  directories.prefer({ topic: "used", partition: 0, directoryId: b.id });
  const image = clusterImage({ topics: [{ name: "used", id: testUuid(9) }] });
  directories.dropUsedPreferences(image, nodeId(1));
  const places = ["t-0", "t-1", "used-0"].map((name) => directories.placeOf(name, a.id));
  assert.equal([...places, directories.placeOf("t-2", a.id, [b.id])], [a, b, a, a]);
});

test.run();
