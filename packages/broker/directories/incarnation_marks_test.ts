// What a broker leaves behind for the start after a kill.

import { markedIncarnation } from "@odradek/log";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { IncarnationMarks } from "./incarnation_marks.ts";
import { takeOffline } from "./log_directories.ts";
import { logDirectory } from "../testing/directories.ts";
import { simulatedWorld } from "../testing/world.ts";

const test = suite("IncarnationMarks");

const PATHS = ["/a", "/b"];

async function bench() {
  const { context: { files }, disk, settle } = simulatedWorld();
  for (const path of PATHS) await settle(files.makeDirectory(path));
  const directories = PATHS.map((path) => logDirectory(path));
  const lines: string[] = [];
  const logger = { warn: (_: unknown, line: string) => lines.push(line) } as never;
  const marks = new IncarnationMarks({ directories, files, logger });
  const read = () =>
    settle(Promise.all(PATHS.map((path) => markedIncarnation(files, path))));
  return { marks, directories, disk, lines, settle, read };
}

test("IncarnationMarks.write marks all directories, revoke none of them", async () => {
  const { marks, settle, read } = await bench();
  await settle(marks.write(7));
  assert.equal(await read(), [7, 7]);
  marks.revoke();
  assert.equal(await read(), [-1, -1]);
});

test("IncarnationMarks.write marks nothing when a directory has failed", async () => {
  const { marks, directories: [, failed], settle, read } = await bench();
  if (failed !== undefined) takeOffline(failed);
  await settle(marks.write(7));
  assert.equal(await read(), [-1, -1]);
});

test("IncarnationMarks.write says what it costs that the disk is full", async () => {
  const { marks, disk, lines, settle, read } = await bench();
  disk.isFull = true;
  await settle(marks.write(7));
  assert.equal(await read(), [-1, -1]);
  assert.is(lines.length, 1);
  assert.match(
    lines[0] ?? "",
    /^Cannot write the incarnation mark; a restart .* may count as unclean: .*: no space left$/,
  );
});

test.run();
