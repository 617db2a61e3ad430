// The findings of failed reads, and merging cached findings with the result of a newer probe.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { HEALTHY } from "../../diagnosis/testing/healthy.ts";
import type { Unknown } from "../../snapshot/unknown.ts";
import { finding } from "../finding.ts";
import { unreadState, withUnknown } from "./unchecked.ts";

const test = suite("withUnknown");

const HUNG = { subject: "brokers", message: "Broker 2 does not respond" } as unknown as Unknown;

function codesBeside(code: string, message = ""): string[] {
  const known = finding(code, { severity: "error", subject: "", message, remedy: "" });
  return withUnknown([known], [HUNG]).map((one) => one.code);
}

test("an unrelated error does not hide a hung broker", () => {
  assert.equal(codesBeside("backup"), ["not-checked", "backup"]);
});

test("a known problem is not repeated", () => {
  assert.equal(codesBeside("node-down"), ["node-down"]);
  assert.equal(codesBeside("not-checked", HUNG.message), ["not-checked"]);
});

test("the remedy of a failed read names only the broker that failed", () => {
  const remedyOf = (source: string, error: string): string => {
    const files = [{ file: "a/", source, error, bytes: 0, tookMs: 0, subjects: ["topics"] }];
    return unreadState({ ...HEALTHY, manifest: { ...HEALTHY.manifest, files } })[0]?.remedy ?? "";
  };
  for (const source of ["a:1", "broker 1 at a:1"]) {
    assert.match(remedyOf(source, "No response from b:2 within 5 ms"), /that b:2 responds$/);
  }
  assert.match(remedyOf("a:1", "no response within 5 s"), /that every broker responds$/);
  assert.match(remedyOf("broker 1 at a:1", "no response within 5 s"), /broker 1 at a:1 responds$/);
});

test.run();
