// After a crash, small logs among many are recovered in batches, to the same result.

import type { Jobs } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { surveyDirectory } from "./open.ts";

const test = suite("recovery of many logs");

const SEGMENT = "00000000000000000000.log";
const config = { ...SMALL_LOG, segmentBytes: 1 << 20 };

async function recover(valueBytes: number, tornBytes: number, isOneOfMany: boolean) {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open({ config });
  await world.append(log, [textBatch(["x".repeat(valueBytes)], { baseOffset: 0 })]);
  await world.append(log, [textBatch(["y"], { baseOffset: 1 })]);
  world.crash();
  const bytes = (await world.contents()).get(SEGMENT) as Uint8Array;
  await world.put(SEGMENT, bytes.subarray(0, bytes.length - tornBytes));
  const { directory, files, clock } = world;
  const areBrief: boolean[] = [];
  const notes: string[] = [];
  const inline = inlineJobs(files, clock);
  const jobs: Jobs = {
    run: (job, order) => {
      areBrief.push(job.isBrief === true);
      return inline.run(job, order);
    },
  };
  const request = { directory, config, wasClean: false, recoveryPoint: 0, logStartOffset: 0 };
  const context = { files, clock, jobs, note: (line: string) => void notes.push(line) };
  const survey = await world.settle(surveyDirectory({ ...request, isOneOfMany }, context));
  return { survey, areBrief, notes };
}

for (const [name, valueBytes, tornBytes, areBrief, isLogged] of [
  ["a small log is recovered by a brief job, without a line", 10, 0, [true], false],
  ["the truncation of a small log is logged", 10, 3, [true], true],
  ["a large log gets a job of its own", 600_000, 0, [true, false], true],
] as const) {
  test(name, async () => {
    const alone = await recover(valueBytes, tornBytes, false);
    const among = await recover(valueBytes, tornBytes, true);
    assert.is(among.survey?.endOffset, tornBytes === 0 ? 2 : 1);
    assert.equal(among.survey, alone.survey);
    assert.equal(among.areBrief, areBrief);
    assert.equal(among.notes, isLogged ? alone.notes : []);
  });
}

test.run();
