// JAAS entries: what Java's reader takes, what it refuses, and that no message shows a password.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { JaasSyntax, parseJaasEntry, parseJaasFile } from "./jaas.ts";

const test = suite("jaas");

const options = (text: string): Record<string, string> =>
  Object.fromEntries(parseJaasEntry(`a.B required ${text};`).options);

test("parseJaasEntry reads values as Java does", () => {
  const table: [text: string, options: Record<string, string>][] = [
    ["", {}],
    [`username="admin" password='x y'`, { username: "admin", password: "x y" }],
    [`a="1"a="2"`, { a: "2" }],
    [`"user_a@b"="x"`, { "user_a@b": "x" }],
    [String.raw`a="\"\\\n\101\7\q"`, { a: `"\\\nA\x07q` }],
    [`a=b-c_d.e$1 /* b="c" */ c=d // e=f\n`, { a: "b-c_d.e$1", c: "d" }],
    [`\n\ta = 'ü"' `, { a: `ü"` }],
  ];
  for (const [text, expected] of table) assert.equal(options(text), expected, text);
  assert.is(parseJaasEntry(`a.B REQUIRED;`).module, "a.B");
  assert.is(parseJaasEntry(` "a.B" Optional ; `).module, "a.B");
});

test("parseJaasEntry refuses what Java cuts off or does not take, without a password", () => {
  const table: [text: string, why: RegExp][] = [
    ["", /^line 1, column 1: expected a login module, found the end of the text$/],
    ["a.B;", /column 4: expected one of required, requisite.*, found ";"$/],
    ["a.B needed;", /one of required, requisite.*, found a word$/],
    [`a.B required user_a="secret"`, /expected an option or the ; that ends the entry, found the/],
    [`a.B required user_a=1secret;`, /the value of user_a in double quotes, found a character/],
    [`a.B required password=se/cret;`, /an option or the ;.*allowed only in quotes$/],
    [`a.B required password="secret;`, /column 23: the quotation mark " is not closed/],
    [`a.B required password="a"secret";`, /./],
    [`a.B required password="a" secret;`, /expected = after option 2, found ";"/],
    [`a.B required "user_a=secret";`, /expected = after option 1/],
    [`a.B required password=se;cret`, /more than one login module, found a word$/],
    [`a.B required password=“secret”;`, /column 23: found a typographic quotation mark/],
    [`a.B required password=‘secret’;`, /typographic quotation mark/],
    [`a.B required password="secret"\u00a0user_a="b";`, /non-breaking or invisible space/],
    [`a.B required; c.D required;`, /more than one login module/],
  ];
  for (const [text, why] of table) {
    try {
      parseJaasEntry(text);
      assert.unreachable(text);
    } catch (error) {
      assert.instance(error, JaasSyntax, text);
      assert.match((error as Error).message, why, text);
      assert.not.match((error as Error).message, /secret|cret/, text);
    }
  }
});

test("parseJaasEntry reads every value that is quoted as Java quotes it", async () => {
  const quoted = (text: string): string =>
    `"${text.replaceAll(/[\\"]/g, "\\$&").replaceAll("\n", "\\n").replaceAll("\r", "\\r")}"`;
  const text = fc.string({ unit: fc.constantFrom(..."aZ1_\"'\\\n\r\t =;{}/*ü😀\0") });
  await fc.assert(
    fc.property(fc.dictionary(text, text), (entries) => {
      const written = Object.entries(entries)
        .map(([key, value]) => `${quoted(key)}=${quoted(value)}`)
        .join(" ");
      const { options } = parseJaasEntry(`m required ${written};`);
      assert.equal(options, new Map(Object.entries(entries)));
    }),
    { seed: 1 },
  );
});

test("parseJaasFile and parseJaasEntry throw only JaasSyntax for any string", async () => {
  const part = fc.constantFrom(
    ..."KafkaServer|{|}|;|=|\"|'|\\|/|*|//|/*|*/|\n| |required|a|1|.|-|ü".split("|"),
  );
  await fc.assert(
    fc.property(
      fc.array(part).map((parts) => parts.join("")),
      (text) => {
        for (const parse of [parseJaasEntry, parseJaasFile]) {
          try {
            parse(text);
          } catch (error) {
            assert.instance(error, JaasSyntax);
          }
        }
      },
    ),
    { seed: 1, numRuns: 300 },
  );
});

test("parseJaasFile reads sections with their entries", () => {
  const sections = parseJaasFile(`
    // Broker entries.
    KafkaServer {
      a.Plain required user_a="x";
      a.Scram required;
    };
    sasl_ssl.KafkaServer { a.Plain required user_b="y"; };
    Client {};
  `);
  const shown = [...sections].map(([name, entries]) => [name, entries.map(({ module }) => module)]);
  assert.equal(shown, [
    ["KafkaServer", ["a.Plain", "a.Scram"]],
    ["sasl_ssl.KafkaServer", ["a.Plain"]],
    ["Client", []],
  ]);
  for (const text of ["KafkaServer {}", "KafkaServer { a.B required; ", "a {}; a {};"]) {
    assert.throws(
      () => parseJaasFile(text),
      (error: Error) => error instanceof JaasSyntax,
      text,
    );
  }
});

test("parseJaasFile names the line and the token of an error", () => {
  const table: [text: string, message: string][] = [
    [
      "# users\nKafkaServer {};",
      `line 1, column 1: expected the name of a section, found "#"; JAAS comments are written //`,
    ],
    ["KafkaServer {\r\n /* a\r b */ a.B required\n  # b\n;};", "line 4, column 3: expected an"],
    ["KafkaServer {\n a.B required a=b\n};", `line 3, column 1: expected an option or the ;`],
    ["A {\n a.B required\n user_a=“b”;\n};", "line 3, column 9: found a typographic quotation"],
    ["Client {}\nKafkaServer {};", `line 2, column 1: expected ; after }, found "KafkaServer"`],
    ["Client {};\nClient {};", `line 2, column 1: a second section with the same name, "Client"`],
  ];
  for (const [text, message] of table) {
    assert.throws(
      () => parseJaasFile(text),
      (error: Error) => error.message.startsWith(message),
      message,
    );
  }
  const [entry] = parseJaasFile("A { a.B required principal=*; };").get("A") ?? [];
  assert.is(entry?.options.get("principal"), "*");
});

test.run();
