// The order in which spare reactors come into use, and what failures and a shutdown do to it.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { MetadataProgress, type ReactorHandle } from "@odradek/broker";
import {
  type ClusterImage,
  EMPTY_IMAGE,
  type MetadataSnapshot,
  type MetadataState,
  snapshotState,
} from "@odradek/metadata";
import { contentLines, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SpareReactors } from "./spare_reactors.ts";

function stateAt(endOffset: number, image = EMPTY_IMAGE, unfinished?: ClusterImage): MetadataState {
  return { image: { ...image, endOffset, epoch: 2, kraftVersion: 1 }, unfinished };
}

/** Each of the `failing` steps fails once. */
function node(...failing: string[]) {
  const clock = new SimulatedClock();
  const steps: string[] = [];
  const step = async (name: string): Promise<void> => {
    const fails = failing.includes(name) && !steps.includes(name);
    steps.push(name);
    if (fails) throw new Error(name);
  };
  const reactor = (i: number) => ({ listen: (_) => step(`listen ${i}`) }) as ReactorHandle;
  const reactors = [reactor(0)];
  const load = () => step("load").then(() => 7);
  const snapshots: MetadataSnapshot[] = [];
  const create = (snapshot: MetadataSnapshot): void => {
    snapshots.push(snapshot);
    reactors.push(reactor(1), reactor(2));
  };
  const progress = MetadataProgress.of(3, 1);
  const broker = { metadataEndOffset: 7, metadataState: stateAt(7) };
  const threads = { reactors, spares: { load, create } };
  const spares = new SpareReactors({ threads, broker, progress, places: [], clock });
  return {
    spares,
    steps,
    snapshots,
    clock,
    reactors,
    progress,
    broker,
    pass: () => clock.runFor(sleep(clock, 100)),
  };
}

test("spare reactors miss no metadata, and delay nothing until they have caught up", async () => {
  const { spares, steps, reactors, progress, broker, pass } = node();
  broker.metadataState = stateAt(6);
  progress.applied(0, 7);
  const started = spares.start();
  await pass();
  assert.is(reactors.length, 1);
  broker.metadataState = stateAt(7);
  progress.applied(1, 7);
  await pass();
  await progress.until(7);
  assert.equal([reactors.length, progress.reactorsInUse, progress.lowest], [3, 1, 7]);
  progress.applied(2, 7);
  await pass();
  assert.equal([await started, progress.reactorsInUse], [true, 3]);
  assert.equal(steps, ["load", "listen 1", "listen 2"]);
});

test("spare reactors get a snapshot from outside any transaction, encoded in slices", async () => {
  const { spares, snapshots, broker, clock, pass } = node();
  const topics = Array.from({ length: 2500 }, (_, i) =>
    topicRecords(`t${i}`, i + 1, [{ replicas: [1] }]),
  );
  const image = imageOf(topics.flat());
  broker.metadataState = stateAt(7, EMPTY_IMAGE, image);
  void spares.start();
  await pass();
  assert.is(snapshots.length, 0);
  let turns = 0;
  clock.soon = (task) => {
    turns++;
    clock.schedule(0, task);
  };
  broker.metadataState = stateAt(9, image);
  await pass();
  await spares.stop();
  const copy = snapshotState(snapshots[0] as MetadataSnapshot).image;
  assert.equal([copy.endOffset, copy.epoch, copy.kraftVersion], [9, 2, 1]);
  assert.equal(contentLines(copy), contentLines(broker.metadataState.image));
  assert.ok(turns >= 2);
});

test("a failed start resumes at the step that failed", async () => {
  const { spares, steps, reactors, progress } = node("load", "listen 1");
  for (const i of [0, 1, 2]) progress.applied(i, 7);
  const attempt = () => spares.start().catch(({ message }) => message);
  assert.equal([await attempt(), await attempt(), await attempt()], ["load", "listen 1", true]);
  assert.equal(steps, ["load", "load", "listen 1", "listen 2", "listen 1"]);
  assert.is(reactors.length, 3);
});

test("a shutdown ends a start, and prevents the next", async () => {
  const { spares, steps, pass } = node();
  const started = spares.start();
  await pass();
  await spares.stop();
  assert.equal([await started, await spares.start(), steps], [false, false, ["load"]]);
});

test.run();
