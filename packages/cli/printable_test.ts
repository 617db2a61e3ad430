// Names stay text in the terminal, in CSV and in printed commands.

import { execFileSync } from "node:child_process";
import { csvCell, withoutFormulaGuards } from "@odradek/base/texts/csv_cell";
import { shellWord } from "@odradek/base/texts/shell_word";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { exportText } from "./groups/reset_file.ts";
import { parseOffsetsCsv } from "./input/offsets_csv.ts";
import { printDocument } from "./printable.ts";
import { outputOf } from "./terminal.ts";

const test = suite("printable");

const NAMES = [
  ...["a\x1b[2K", "\x1b[31mred\x1b[39m", "old\nbilling", "\rx", "\x9b2K", "\u202eevil", "\ttab"],
  ...["=1+1", "'=1+1", "''@x", "a;-1", "a;'+1", ' "=1', "'", "it's $(id) `id` \\n", "\u{1f3ff}[1m"],
];

function colouredTerminal() {
  let text = "";
  const write = (content: string | Uint8Array, written?: () => void): void => {
    text += content.toString();
    written?.();
  };
  const stream = { isTTY: true, write };
  const output = outputOf({ stdout: stream, stderr: stream, environment: {}, args: [] });
  return { output, shown: () => output.flush().then(() => text) };
}

test("a terminal gets the command's colours and line breaks, but none of a name", async () => {
  const { output, shown } = colouredTerminal();
  output.print([output.paint("bad", "a\x1b[2K"), "\x1b[31mb\nc\td\u202e"]);
  output.remark(["", "Error: \x9b\r"], "bad");
  printDocument(output, "e\x07\nf\n");
  const lines = [
    "\x1b[31ma\\u001b[2K\x1b[39m",
    "\\u001b[31mb\\u000ac\td\\u202e",
    "",
    "\x1b[31mError:\x1b[39m \\u009b\\u000d",
    "e\\u0007",
    "f\n",
  ];
  assert.is(await shown(), lines.join("\n"));
});

test("printed JSON keeps its names", async () => {
  const { output, shown } = colouredTerminal();
  output.print(JSON.stringify(NAMES));
  assert.equal(JSON.parse(await shown()), NAMES);
});

test("a shell reads each printed word as the name", async () => {
  const { output, shown } = colouredTerminal();
  output.print(`printf '%s\\0' ${NAMES.map(shellWord).join(" ")}`);
  const words = execFileSync("bash", ["-c", await shown()], { encoding: "utf8" });
  assert.equal(words.split("\0"), [...NAMES, ""]);
});

test("exported offsets start no formula, and are read back with their names", () => {
  const planned = NAMES.map((groupId) => ({ groupId, topic: "-A1", partition: 0, offset: 1 }));
  const text = exportText(planned, true);
  assert.not.match(text, /(^|[,;\t\r\n])[ "]*[=+@-]/);
  const rows = parseOffsetsCsv(text).rows.map(({ line: _, ...row }) => row);
  assert.equal(rows, planned);
});

test("formula guards are reversible for every short string", () => {
  const characters = ["", "'", '"', "=", ";", "\t", "\n", " ", "a"];
  let texts = [""];
  for (let i = 0; i < 4; i++) texts = texts.flatMap((text) => characters.map((one) => text + one));
  for (const text of texts) {
    assert.is(withoutFormulaGuards(csvCell(text).slice(1, -1).replaceAll('""', '"')), text);
  }
});

test.run();
