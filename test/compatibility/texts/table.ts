// The part of docs/reference/tool_output.md that the check holds true.

import { DIFFERENCES, namesOf } from "./differences.ts";

const BEGIN = "<!-- texts: written by scripts/run.ts check-texts --write -->";
const END = "<!-- end of texts -->";

/** The page with the tables of today. */
export function pageWith(page: string, equal: number): string {
  const from = page.indexOf(BEGIN);
  const to = page.indexOf(END);
  if (from === -1 || to === -1) throw new Error(`The page has no lines ${BEGIN} and ${END}`);
  return `${page.slice(0, from + BEGIN.length)}\n\n${tables(equal)}\n${page.slice(to)}`;
}

/** Tools whose texts were recorded. */
const TOOLS = namesOf(`acls broker-api-versions client-metrics cluster configs console-consumer
  console-producer console-share-consumer consumer-groups dump-log features groups leader-election
  metadata-quorum producer-perf-test reassign-partitions share-groups storage topics transactions
  verifiable-consumer verifiable-producer`);

function tables(equal: number): string {
  return [
    `${equal} recorded outputs are identical. These differences are intentional:`,
    "",
    "| Odradek | reason | tools |",
    "|---|---|---|",
    ...DIFFERENCES.map(({ ours, reason, files }) =>
      `| ${ours} | ${reason.replaceAll("|", "\\|")} | ${toolsOf(files)} |`
    ),
    "",
  ].join("\n");
}

/** The tools whose texts these are: a recording is named by its tool and what it was asked. */
function toolsOf(names: string): string {
  const tools = namesOf(names).map((name) => {
    const plain = name.replace(/^kafka-/, "");
    const tool = TOOLS.find((one) => plain === one || plain.startsWith(`${one}-`));
    if (tool === undefined) throw new Error(`No tool has the text ${name}: add it to TOOLS`);
    return tool;
  });
  return [...new Set(tools)].join(", ");
}
