// The system's codes as Faults: which kind, and in which words.

import { Fault } from "@odradek/base";
import { syncWhole, syncWholeNow } from "@odradek/native/files/sync";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { diskFault, errorCode, onDisk, onDiskAsync } from "./errors.ts";

const test = suite("errors");

const failure = (code: string): Error => Object.assign(new Error(`${code}: system text`), { code });

test("diskFault names the action, the file and the cause, and tells a full disk", () => {
  const table: [code: string, kind: string, words: string][] = [
    ["ENOSPC", "disk full", "no space left"],
    ["EDQUOT", "disk full", "the disk quota is exceeded"],
    ["EFBIG", "disk full", "the file would be too large"],
    ["EIO", "disk", "the disk failed (EIO)"],
    [
      "EROFS",
      "disk",
      "the file system is read-only (for a systemd service, check ReadWritePaths=)",
    ],
    ["EACCES", "disk", "permission denied"],
    ["EMFILE", "process", "too many open files (ulimit -n)"],
    ["ENOMEM", "process", "out of memory"],
    ["ERR_ACCESS_DENIED", "disk", "outside the directories that this process may write to"],
    ["EWEIRD", "disk", "EWEIRD"],
    ["EBADF", "process", "EBADF"],
    ["ERR_INVALID_ARG_TYPE", "process", "ERR_INVALID_ARG_TYPE"],
  ];
  for (const [code, kind, words] of table) {
    const cause = failure(code);
    const fault = diskFault("write", "/logs/t-0/x.log", cause);
    assert.is(fault.kind, kind, code);
    assert.is(fault.message, `Cannot write "/logs/t-0/x.log": ${words}`);
    assert.is(fault.cause, cause);
  }
});

test("diskFault takes no mistake of ours for one of the disk", () => {
  const { kind, message } = diskFault("read", "/x", new TypeError("odd"));
  assert.equal([kind, message], ["process", 'Cannot read "/x": TypeError: odd']);
});

test("onDiskAsync waits for what the system is short of", async () => {
  const answers = [failure("EMFILE"), failure("ENFILE"), 5];
  const read = async (): Promise<unknown> => {
    const answer = answers.shift();
    if (answer instanceof Error) throw answer;
    return answer;
  };
  assert.is(await onDiskAsync("read", "/x", read), 5);
});

test("diskFault lets a Fault pass as it is", () => {
  const fault = new Fault("corrupt", "Cannot read");
  assert.is(diskFault("write", "/x", fault), fault);
});

test("errorCode is the text of what has no code", () => {
  const table: [thrown: unknown, expected: string][] = [
    [failure("EIO"), "EIO"],
    [new Error("odd"), "Error: odd"],
    [Object.assign(new Error("odd"), { code: 5 }), "Error: odd"],
    [null, "null"],
    ["text", "text"],
  ];
  for (const [thrown, expected] of table) assert.is(errorCode(thrown), expected);
});

test("onDisk and onDiskAsync give the result, or throw a Fault", async () => {
  assert.is(onDisk("read", "/x", () => 5), 5);
  assert.is(await onDiskAsync("read", "/x", () => Promise.resolve(6)), 6);
  const isFault = (error: unknown): boolean =>
    error instanceof Fault && /no space/.test(error.message);
  const fail = (): never => {
    throw failure("ENOSPC");
  };
  assert.throws(() => onDisk("read", "/x", fail), isFault);
  const rejected = await onDiskAsync("read", "/x", async () => fail()).catch((error) => error);
  assert.ok(isFault(rejected));
});

test("a failed sync is a disk failure that names the path and the error code", async () => {
  const isNamed = ({ kind, message }: Fault): boolean =>
    kind === "disk" && message === 'Cannot sync "/logs": fsync failed with EBADF';
  assert.throws(() => onDisk("sync", "/logs", () => syncWholeNow(-1)), isNamed);
  assert.ok(await onDiskAsync("sync", "/logs", () => syncWhole(-1)).catch(isNamed));
});

test.run();
