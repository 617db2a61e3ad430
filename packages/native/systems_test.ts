// What differs between systems, as their C libraries have it: the layout of what is handed over.

import { closeSync, mkdtempDisposableSync, openSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import koffi from "koffi";
import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { syncBy, syncsOf } from "./files/sync.ts";
import { SYSTEMS } from "./systems.ts";

const test = suite("native/systems");

const LAYOUTS = {
  linux: { size: 32, l_type: 0, l_whence: 2, l_start: 8, l_len: 16, l_pid: 24 },
  darwin: { size: 24, l_start: 0, l_len: 8, l_pid: 16, l_type: 20, l_whence: 22 },
};

for (const [name, { flock }] of Object.entries(SYSTEMS)) {
  test(`struct flock has its members where ${name} looks for them`, () => {
    const struct = koffi.struct(flock);
    const { size, ...offsets } = LAYOUTS[name as keyof typeof LAYOUTS];
    assert.is(koffi.sizeof(struct), size);
    for (const [member, offset] of Object.entries(offsets)) {
      assert.is(koffi.offsetof(struct, member), offset, member);
    }
  });

  test(`syncsOf ${name} ends with what every file system knows`, async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), "odradek-native-"));
    const { content, whole } = syncsOf(SYSTEMS[name as keyof typeof SYSTEMS]);
    const fd = openSync(join(directory.path, "file"), "w");
    writeSync(fd, "text");
    for (const syncs of [content, whole]) {
      await syncBy(syncs, fd);
      assert.is(syncs.at(-1)?.(fd), 0);
    }
    closeSync(fd);
    const error = await syncBy(whole, -1).catch((thrown: unknown) => thrown);
    assert.instance(error, Fault);
  });
}

test.run();
