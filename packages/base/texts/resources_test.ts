// References to secrets and config maps: which keys of a resource fit.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type ReferencedResource, resourceProvider } from "./resources.ts";

const test = suite("texts/resources");

const DATA = new Map([
  ["b.crt", "two"],
  ["a.crt", "one"],
  ["a.key", "key"],
]);

function lookUp(path: string, key: string, data: ReadonlyMap<string, string> = DATA): string {
  const asked: ReferencedResource[] = [];
  const provider = resourceProvider("secrets", (resource) => {
    asked.push(resource);
    return path === "none" ? { problem: "there is none" } : { data };
  });
  const found = provider(path, key);
  if (asked.length > 0) assert.equal(asked, [{ kind: "secrets", path }]);
  return "value" in found ? found.value : `? ${found.problem}`;
}

const LOOK_UPS: readonly (readonly [path: string, key: string, expected: string])[] = [
  ["space/name", "a.key", "key"],
  ["name", "a.key", "key"],
  ["space/name", "*.crt", "one\ntwo"],
  ["space/name", "*", "one\nkey\ntwo"],
  ["space/name", "a.*t", "one"],
  ["space/name", "c", "? there is no such key in it; its keys are a.crt, a.key, b.crt"],
  ["none", "a", "? there is none"],
  ["", "a", "? it names no resource; write ${provider:namespace/name:key}"],
  ["a/b/c", "a", "? it names no resource; write ${provider:namespace/name:key}"],
  ["../secret", "a", "? it names no resource; write ${provider:namespace/name:key}"],
];

for (const [path, key, expected] of LOOK_UPS) {
  test(`resourceProvider looks up ${path}:${key}`, () => assert.is(lookUp(path, key), expected));
}

test("resourceProvider takes * for any text", async () => {
  const text = fc
    .array(fc.constantFrom("a", "b", "."), { maxLength: 6 })
    .map((all) => all.join(""));
  const pattern = fc.array(fc.constantFrom("a", "b", ".", "*"), { maxLength: 6 });
  await fc.assert(
    fc.property(text, pattern, (name, parts) => {
      const escaped = parts.map((one) => (one === "*" ? ".*" : one.replace(".", "\\.")));
      const fits = new RegExp(`^${escaped.join("")}$`).test(name);
      const found = lookUp("name", parts.join(""), new Map([[name, "found"]]));
      assert.is(found === "found", fits, `${name} and ${parts.join("")}`);
    }),
    { seed: 1, numRuns: 2000 },
  );
});

test.run();
