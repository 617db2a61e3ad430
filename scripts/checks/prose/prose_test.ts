// The wording and link checks, on small in-memory repositories.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkProse, checkSizes } from "./main.ts";
import { anchorsOf } from "./markdown.ts";

const test = suite("checks/prose");

const OLD = "packages/log/old.ts";
const NEW = "packages/log/new.ts";
const MANUAL = { "docs/secure/tls.md": "# TLS\n\n## Enable mTLS\n", "docs/a b.svg": "" };

function problemsOf(path: string, text: string): string[] {
  const all: Record<string, string> = { ...MANUAL, [path]: text };
  const files = Object.entries(all).map(([name, content]) => ({ path: name, text: content }));
  return checkProse({ files, oldFiles: new Set([OLD]), exists: (name) => name in all });
}

test("rejects each word in pages and new files, but not in old files", () => {
  const phrases = ["processor time", "Whoever", "nobody's", "somebody", "under way", "for good"];
  for (const words of [...phrases, "mend", "mends", "mended", '"Nobody knows"']) {
    assert.is(problemsOf("README.md", `So ${words}.`).length, 1, words);
    assert.is(problemsOf(NEW, `// So ${words}.`).length, 1, words);
    assert.equal(problemsOf(OLD, `// So ${words}.`), []);
  }
});

test("finds a phrase that wraps, and reports its line and replacement", () => {
  assert.equal(problemsOf(NEW, "\n  // It costs processor\n  // time."), [
    `${NEW}:2: instead of "processor time", write "CPU time"`,
  ]);
  assert.is(problemsOf("README.md", "It is under\nway.").length, 1);
});

test("accepts longer words, quoted names and ordinary uses", () => {
  const text = 'We recommend, for good reason, to amend NOBODY, `nobody` and "User:nobody".';
  assert.equal(problemsOf("README.md", text), []);
});

test('rejects comments that begin with "Of" in new files', () => {
  const comments = ["// Of x.", "/** Of x. */", "/**\n * Of x.\n */", "// x\nf(); // Of x."];
  for (const text of comments) {
    assert.match(problemsOf(NEW, text).join(), /^[^,]+begins with "Of"[^,]+$/, text);
    assert.equal(problemsOf(OLD, text), []);
  }
  assert.equal(problemsOf(NEW, "// Offsets.\n// Of these, one.\n/** x.\n * Of y. */"), []);
});

test("derives anchors like GitHub", () => {
  const page = [
    "# In-sync replicas (ISR) and `min.insync_replicas`",
    "## Walk: [Größe](x.md) & more ##",
    "## Same\n## Same",
    '<a id="own"></a>',
    "  ````sh\n```\n# output\n  ````",
  ].join("\n");
  assert.equal(
    [...anchorsOf(page)],
    ["in-sync-replicas-isr-and-mininsync_replicas", "walk-größe--more", "same", "same-1", "own"],
  );
});

test("accepts valid links, and ignores external ones and code", () => {
  const text = [
    '# Top\n[a](secure/tls.md#enable-mtls "title") [b](#top)',
    "[c](/docs/secure/tls.md) ![d](a%20b.svg#L1)",
    "[e](https://example.com/x.md#y) `[f](none.md)`\n```\n[g](none.md)\n```",
  ].join("\n");
  assert.equal(problemsOf("docs/x.md", text), []);
});

test("rejects links to missing files and headings", () => {
  const text = '[a](secure/tls.md#mtls)\n[b](#top)\n[c]: y.md\n<img src="y%.png">\n[d](../../x.md)';
  assert.equal(problemsOf("docs/x.md", text), [
    "docs/x.md:1: broken link secure/tls.md#mtls: docs/secure/tls.md has no such heading",
    "docs/x.md:2: broken link #top: docs/x.md has no such heading",
    "docs/x.md:3: broken link y.md: docs/y.md does not exist",
    "docs/x.md:4: broken link y%.png: docs/y%.png does not exist",
    "docs/x.md:5: broken link ../../x.md: it leaves the repository",
  ]);
});

test("checks the pages that source, chart and alerts name", () => {
  for (const path of [OLD, NEW, "charts/x/_checks.tpl", "prometheus/rules/x.yml"]) {
    assert.equal(
      problemsOf(path, "See docs/secure/tls.md#enable-mtls. https://a.example/docs/y.md"),
      [],
    );
    assert.is(problemsOf(path, "See (docs/secure/tls.md#mtls) and docs/y.md.").length, 2);
  }
});

test("limits the bytes of each page, without generated text", () => {
  const page = (text: string) => ({ path: "docs/x.md", text });
  const full = "ä".repeat(7000);
  const generated = page(`<!-- a: written by b -->\n${full}\n<!-- end of a -->`);
  assert.equal(checkSizes([page(full), generated]), []);
  assert.equal(checkSizes([page(`${full}.`)]), ["docs/x.md has 14001 bytes: shorten it to 14000"]);
  assert.equal(checkSizes(Array(30).fill(page(full))), []);
});

test.run();
