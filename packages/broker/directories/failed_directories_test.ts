// The controller hears of a failed directory when nobody uses it any more.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FailedDirectories } from "./failed_directories.ts";
import { takeOffline, unusableDirectory } from "./log_directories.ts";
import { logDirectory } from "../testing/directories.ts";
import { testUuid } from "../testing/images.ts";

const test = suite("failed directories");

test("FailedDirectories.ids tells of a directory when all threads have let it go", async () => {
  const [good, bad] = [testUuid(1), testUuid(2)];
  const directories = [logDirectory("/good", { id: good }), logDirectory("/bad", { id: bad })];
  const missing = unusableDirectory("/missing", testUuid(3));
  const looks: (() => void)[] = [];
  const reactor = { checkpointMark: () => new Promise<void>((done) => void looks.push(done)) };
  const failed = new FailedDirectories({
    directories: [...directories, missing],
    directoryIds: [good, bad],
    reactors: [reactor, reactor],
  });
  const first = failed.ids();
  for (const done of looks.splice(0)) done();
  assert.equal(await first, [], "what was missing at the start is not registered");
  assert.equal(await failed.ids(), []);
  assert.is(looks.length, 0, "nothing has failed since");
  takeOffline(directories[1] as never);
  let told: unknown;
  const telling = failed.ids().then((ids) => (told = ids));
  looks.shift()?.();
  await Promise.resolve();
  assert.is(told, undefined, "one thread may still fetch for it");
  looks.shift()?.();
  await telling;
  assert.equal(told, [bad]);
});

test.run();
