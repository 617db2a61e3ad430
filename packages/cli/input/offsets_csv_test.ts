// The offsets CSV as spreadsheets save it.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { exportText } from "../groups/reset_file.ts";
import { LINES_MAX, ROW_LENGTH_MAX } from "./csv.ts";
import { parseOffsetsCsv } from "./offsets_csv.ts";

const test = suite("input/offsets_csv");

function read(text: string): string {
  try {
    const { rows } = parseOffsetsCsv(text);
    return rows
      .map(({ groupId, topic, partition, offset }) => [groupId, topic, partition, offset].join(" "))
      .join(" / ")
      .trim()
      .replaceAll("  ", " ");
  } catch (error) {
    assert.instance(error, SyntaxError);
    return (error as SyntaxError).message;
  }
}

const FORMS: Readonly<Record<string, string>> = {
  "semicolons": "t;0;5\r\nt;1;7\r\n",
  "tabs": "t\t0\t5\nt\t1\t7",
  "vertical bars": "t | 0 | 5\nt | 1 | 7",
  "trailing separators": "t,0,5,,\nt,1,7,",
  "empty rows": ',,\nt,0,5\n\n , ,\n"","",""\nt,1,7\n,,\n',
  "an empty first column": ";topic;partition;offset\n;t;0;5\n;t;1;7",
  "quotes": '"t";"0";"5"\n "t" ; "1" ; "7"',
  "sep=": "sep=;\nt;0;5\nt;1;7",
  "sep= with another separator": '"sep=:"\nt:0:5\nt:1:7',
  "a header": "Topic,Partition,NEW-OFFSET\nt,0,5\nt,1,7",
  "a header in another order": "offset;topic;partition\n5;t;0\n7;t;1",
  "a header in another language": "Thema;Partition;Position\nt;0;5\nt;1;7",
  "an index column": ",topic,partition,offset\n0,t,0,5\n1,t,1,7",
  "titles": "Offsets, by Ann, 2024-01-31;;\n;;\ntopic;partition;offset\nt;0;5\nt;1;7",
  "leading zeros": "t;00;5\nt;1;007",
  "CR as the line ending": "t,0,5\rt,1,7\r",
  "a repeated row": "t,0,5\nt,1,7\nt,0,5",
};

for (const [form, text] of Object.entries(FORMS)) {
  test(`parseOffsetsCsv reads ${form}`, () => assert.is(read(text), "t 0 5 / t 1 7"));
}

test("parseOffsetsCsv rejects the number formats of spreadsheets, with the remedy", () => {
  const grouped = ["1,234", "1.234.000", "1 234 000", "1\u202f234", "1'234'000", "1,234,000.00"];
  for (const cell of [...grouped, "5,00", "5.0", "+5", "'5", '="5"']) {
    for (const text of [`t;0;${cell}\nt;1;7`, `t,0,"${cell.replaceAll('"', '""')}"\nt,1,7`]) {
      assert.match(read(text), /^line 1: offset ".+" is not an integer .* format the column/, text);
    }
  }
});

test("parseOffsetsCsv ignores other columns beside a group column", () => {
  assert.is(read("group,topic,partition,offset,note\ng,t,0,5,late\ng,t,1,7"), "g t 0 5 / g t 1 7");
});

test("parseOffsetsCsv returns the titles that it skips, but not a known header", () => {
  const { titles } = parseOffsetsCsv("\nOffsets\ntopic,partition,offset\nt,0,5");
  assert.equal(
    titles.map(({ line, text }) => [line, text]),
    [[2, "Offsets"]],
  );
});

test("parseOffsetsCsv rejects two different offsets for a partition", () => {
  assert.is(read("t,0,4\nt,1,7\nt,1,7"), "t 0 4 / t 1 7");
  assert.throws(() => parseOffsetsCsv("t,0,4\nt,0,5"), /line 2: line 1 has another offset for t-0/);
});

test("parseOffsetsCsv accepts Long.MAX_VALUE, which scripts use for the end of the log", () => {
  assert.is(parseOffsetsCsv("t,0,9223372036854775807").rows[0]?.offset, 2 ** 63);
});

const ERRORS: readonly (readonly [string, string])[] = [
  ["t;0;1,23457E+11", 'line 1: offset "1,23457E+11" may have lost digits'],
  ["t,2147483648,5", 'line 1: partition "2147483648" is larger than the limit'],
  ["t,0,5.5", 'line 1: offset "5.5" is not an integer'],
  ["t,0,-1", 'line 1: offset "-1" is not an integer'],
  ["t,0,#####\nt,1,7", 'line 1: offset "#####" is not an integer'],
  ["t,O,5\nt,1,7", 'line 1: partition "O" is not an integer'],
  ["t;0;5\nt,1,7\nt,2,9", "line 1: expected [group,]topic,partition,offset, found"],
  ["t,0,5\nt,1,1,234", "line 2: expected topic,partition,offset as in the rows above"],
  ["t,0,5\nTotal", "line 2: expected topic,partition,offset as in the rows above"],
  [",t,0,5", "line 1: the group is empty"],
  ["g,t,0,5\n,t,1,7", "line 2: the group is empty"],
  ["t,0,5\nt u,1,7", 'line 2: topic "t u" is not a topic name'],
  ["topic,offset,part\nt,5,0", "line 1: expected a header with the columns"],
  ["topic,partition,offset,team\nt,0,5,a", "line 1: expected a header with the columns"],
  ['"a\nb",t,0,5\n"g,t,1,7', "line 3: cell 1 starts with a quote but does not end with one"],
  ['\r\n"a\r\nb",t,0,5\r\n \r\n,,\r\ng,t,1,x', 'line 6: offset "x"'],
  ["no table", 'line 1: expected [group,]topic,partition,offset, found "no table"'],
  ['t,0,5\r\n\r\n"t,1,7\r\n', "line 3: cell 1 starts with a quote but does not end with one"],
  [",".repeat(2 * ROW_LENGTH_MAX), "line 1: the row is longer than the limit of 65536 bytes"],
];

test("parseOffsetsCsv rejects what it would have to guess, with the line and the value", () => {
  for (const [text, problem] of ERRORS) assert.match(read(text), problem);
});

test("parseOffsetsCsv limits the number of lines", () => {
  const tall = `"${"\n".repeat(50_000)}",t,0,5\n`;
  assert.match(read(`sep=,\n${tall.repeat(LINES_MAX / 50_000 + 1)}`), "limit of 2000000 lines");
});

test("parseOffsetsCsv reads back what exportText writes, with any group id", async () => {
  const groupId = fc.string({ unit: fc.constantFrom(...'a1ü,;|" \t\n\r='), minLength: 1 });
  const offset = fc.maxSafeNat();
  const readsBack = fc.property(fc.array(fc.record({ groupId, offset })), (entries) => {
    const planned = entries.map((entry, partition) => ({ ...entry, topic: "t", partition }));
    const { rows } = parseOffsetsCsv(exportText(planned, true));
    assert.equal(
      rows.map(({ line: _, ...row }) => row),
      planned,
    );
  });
  await fc.assert(readsBack, { seed: 1, numRuns: 500 });
});

test.run();
