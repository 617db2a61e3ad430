// References in values: their grammar, and where each kind of provider looks.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { javaPattern } from "../patterns/java/java_pattern.ts";
import {
  type ReferenceSources,
  referenceReader,
  referencesIn,
  withoutReferences,
} from "./references.ts";

const test = suite("texts/references");

const CLASSES = "org.apache.kafka.common.config.provider";

type Parts = readonly [provider: string, path: string, key: string];

const partsIn = (text: string): Parts[] =>
  referencesIn(text).map(({ provider, path, key }) => [provider, path, key]);

const GRAMMAR: readonly (readonly [string, Parts[]])[] = [
  ["${env:NAME}", [["env", "", "NAME"]]],
  ["${file:/etc/a.properties:key}", [["file", "/etc/a.properties", "key"]]],
  [
    "a ${x:1} b ${y:2:3} c",
    [
      ["x", "", "1"],
      ["y", "2", "3"],
    ],
  ],
  // Only the first two colons separate.
  ["${file:/a:b:c:d}", [["file", "/a", "b:c:d"]]],
  ["${file::key}", [["file", "", "key"]]],
  ["${:}", [["", "", ""]]],
  ["${a${b:c}", [["a${b", "", "c"]]],
  ["${NAME} ${} $x {a:b} ${a:b", []],
  ["${NAME} ${env:NAME}", [["env", "", "NAME"]]],
];

for (const [text, expected] of GRAMMAR) {
  test(`referencesIn reads ${text}`, () => assert.equal(partsIn(text), expected));
}

const PIECE = fc.constantFrom("$", "{", "}", ":", "${", "a", "/b", "\n", "${e:V}", "${f:/p:k}");
const TEXT = fc.array(PIECE, { maxLength: 30 }).map((pieces) => pieces.join(""));

test("referencesIn finds what the grammar says, in any text", async () => {
  const grammar = /\$\{(?<provider>[^:}]*):(?:(?<path>[^:}]*):)?(?<key>[^}]*)\}/g;
  await fc.assert(
    fc.property(TEXT, (text) => {
      const expected = [...text.matchAll(grammar)].map(({ groups = {} }) => [
        groups["provider"],
        groups["path"] ?? "",
        groups["key"],
      ]);
      assert.equal(partsIn(text), expected);
      assert.is(
        withoutReferences(text, (reference) => reference.text),
        text,
      );
      assert.is(
        withoutReferences(text, () => "\0"),
        text.replaceAll(grammar, "\0"),
      );
    }),
    { seed: 1, numRuns: 2000 },
  );
});

test("referencesIn needs no more time for a text that seems full of references", () => {
  assert.equal(referencesIn("${a:b:".repeat(200_000)), []);
});

const FILES: Readonly<Record<string, string>> = {
  "/run/a.properties": "password=top:secret\nempty=\n",
  "/run/secrets/password": "from a file\n",
  "/run/broken": "a=\\u00zz",
};

function lookUp(text: string, settings: Readonly<Record<string, string>> = {}): string {
  const providers = {
    "config.providers": "file, dir,env,own,none",
    "config.providers.file.class": `${CLASSES}.FileConfigProvider`,
    "config.providers.dir.class": `${CLASSES}.DirectoryConfigProvider`,
    "config.providers.env.class": `${CLASSES}.EnvVarConfigProvider`,
    "config.providers.own.class": "com.example.VaultProvider",
  };
  const places: ReferenceSources = {
    environment: { NAME: "from a variable" },
    read: (path, allowed) => {
      const content = FILES[path];
      if (content === undefined) return { problem: `no ${path} in [${allowed.join(" ")}]` };
      return { bytes: new TextEncoder().encode(content) };
    },
  };
  const texts = new Map(Object.entries({ ...providers, ...settings }));
  const reader = referenceReader(texts, places, javaPattern);
  const [reference] = referencesIn(text);
  assert.ok(reference);
  const found = reader(reference);
  return "value" in found ? found.value : `? ${found.problem}`;
}

const LOOK_UPS: readonly (readonly [string, string])[] = [
  ["${file:/run/a.properties:password}", "top:secret"],
  ["${file:/run/a.properties:empty}", ""],
  ["${file:/run/a.properties:other}", "? the file has no such key"],
  ["${file:/run/broken:a}", "? line 1: \\u must be followed by four hexadecimal digits"],
  ["${file:/none:a}", "? no /none in []"],
  ["${file:a}", "? it names no file; write ${provider:/of/file:key}"],
  ["${dir:/run/secrets:password}", "from a file"],
  ["${dir:/run/secrets:../a.properties}", "? its key must be the name of a file"],
  ["${dir:/run/secrets:..}", "? its key must be the name of a file"],
  ["${dir:/run/secrets:}", "? its key must be the name of a file"],
  ["${env:NAME}", "from a variable"],
  ["${env:OTHER}", "? there is no such variable"],
  ["${env:constructor}", "? there is no such variable"],
  ["${env:a:NAME}", "? variables have no path; write ${provider:VARIABLE}"],
  ["${none:a}", "? config.providers.none.class is not set"],
  ["${vault:a}", "? config.providers does not name vault; add it, with its class"],
  [
    "${credentials:/etc/kafka/secrets:a}",
    "? config.providers does not name credentials; add it, with its class",
  ],
];

for (const [reference, expected] of LOOK_UPS) {
  test(`referenceReader looks up ${reference}`, () => assert.is(lookUp(reference), expected));
}

test("referenceReader refuses Java classes with a way out", () => {
  const problem = lookUp("${own:a}");
  assert.match(problem, /^\? Java classes cannot be loaded, and config.providers.own.class is com/);
  assert.match(problem, "DirectoryConfigProvider");
});

test("referenceReader keeps to what its provider allows", () => {
  const allowed = { "config.providers.file.param.allowed.paths": "/a, /b" };
  assert.is(lookUp("${file:/none:a}", allowed), "? no /none in [/a /b]");
  const pattern = "config.providers.env.param.allowlist.pattern";
  assert.is(lookUp("${env:NAME}", { [pattern]: "N.*" }), "from a variable");
  assert.match(lookUp("${env:NAME}", { [pattern]: "AM" }), /allowlist.pattern "AM" does not allow/);
  assert.match(lookUp("${env:NAME}", { [pattern]: "(" }), /allowlist.pattern "\(" cannot be read/);
  assert.is(lookUp("${env:NAME}", { [pattern]: "\\A\\p{Upper}+" }), "from a variable");
  assert.match(lookUp("${env:NAME}", { [pattern]: "(?!\\QNA\\E).*" }), /does not allow/);
});

test("referenceReader refuses paths that no file has", () => {
  for (const path of ["/a\nb", `/${"a".repeat(9000)}`]) {
    assert.match(lookUp(`\${file:${path}:a}`), /no path or key is that long, or has a line break/);
  }
});

test.run();
