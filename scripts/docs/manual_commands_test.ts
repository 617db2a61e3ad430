// Every `odradek` command in the manual parses, and has a verb instead of an action flag.

import { globSync } from "node:fs";
import { commandNamed } from "@odradek/cli/registry";
import { parseCommandLine } from "@odradek/cli/testing/command_line";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../../test/harness/folders.ts";
import { GENERATED } from "../checks/prose/markdown.ts";
import { read } from "./main.ts";

const test = suite("commands of the manual");

const PAGES = ["README.md", "docs/**/*.md", "packages/*/README.md", "prometheus/rules/*.yml"];
/** Their readers come from Kafka's tools. */
const WITH_KAFKA_FLAGS =
  /^docs\/(reference\/(cli|differences)|start\/(migrate|mixed_clusters))\.md$/;
const ACTION_FLAG = /^--(list|describe|create|alter|delete|add|remove|generate|\w+-offsets)$/;

const FENCED = /^ *```(\w*)\n([\s\S]*?)^ *```$/gm;
/** A shell word with its quotations and substitutions. */
const WORD = /(?:'[^']*'|"[^"]*"|\$\([^)]*\)|[^\s'"|;&<>()])+/g;
const COMMAND = new RegExp(
  String.raw`(?<=^ *|[|;&({$'] *|(?:npx|--|sudo|do) )odradek((?: +(?!#|\d>)${WORD.source})+)`,
  "gm",
);

interface ManualCommand {
  readonly page: string;
  readonly words: readonly string[];
  /** Running text may omit required arguments. */
  readonly isComplete: boolean;
}

function commandsOf(page: string): ManualCommand[] {
  const text = read(page).replace(page.endsWith("/cli.md") ? GENERATED : "", "");
  const blocks = [...text.matchAll(FENCED)].map(([, language, code = ""]) => {
    const lines = code.replaceAll("\\\n", " ").split("\n");
    return language === "sh" ? lines : lines.filter((line) => /^ *\$ /.test(line));
  });
  const spans = text.replaceAll(FENCED, "").match(/`[^`]+`/g) ?? [];
  const find = (code: string, isComplete: boolean): ManualCommand[] =>
    [...code.matchAll(COMMAND)].map(([, line = ""]) => {
      const words = line.match(WORD)?.map((word) => word.replaceAll(/['"]/g, "")) ?? [];
      // A variable or a placeholder may stand for a number.
      return { page, isComplete, words: words.map((one) => one.replace(/^(\$\w.*|P?ID|N)$/, "1")) };
    });
  return [
    ...blocks.flat().flatMap((line) => (/^ *#/.test(line) ? [] : find(line, true))),
    ...spans.flatMap((span) => find(span.slice(1, -1).replaceAll(/\s+/g, " "), false)),
  ];
}

/** A node's ready line, a flag of all commands, the grammar, or a shell function's body. */
const NO_COMMAND = /^((cluster of )?\d+ ready|--|NOUN|.*\$@)/;

const commands = globSync(PAGES, { cwd: root })
  .flatMap(commandsOf)
  .filter(({ words }) => !NO_COMMAND.test(words.join(" ")));

test("every command parses", async () => {
  assert.ok(commands.length > 300, `only ${commands.length} commands were found`);
  const problems: string[] = [];
  for (const { page, words, isComplete } of commands) {
    await parseCommandLine(words).catch(({ message }: Error) => {
      const isOmission = /missing|required option|\(outputHelp\)/.test(message);
      if (isOmission && (!isComplete || words.includes("--help"))) return;
      problems.push(`${page}: odradek ${words.join(" ")}: ${message}`);
    });
  }
  assert.equal(problems, []);
});

test("only the pages about Kafka's tools use their action flags", () => {
  const old = commands.filter(
    ({ page, words }) =>
      !WITH_KAFKA_FLAGS.test(page) &&
      commandNamed(words[0] ?? "")?.tools !== undefined &&
      words.some((word) => ACTION_FLAG.test(word)),
  );
  assert.equal(old, []);
});

test.run();
