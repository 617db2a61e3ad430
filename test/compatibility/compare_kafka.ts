// Compares a node's responses with those recorded from Kafka. `--record` records them first.

import { parseArgs } from "node:util";
import { unusable } from "../harness/command_line.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { ODRADEK } from "../harness/software.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { recordingOf, recordSet, replay, startTarget } from "./replay/recordings.ts";
import { SETS, scenariosOf } from "./replay/sets.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { reactors: { type: "string", default: TEST_REACTORS }, record: { type: "boolean" } },
});
const all = SETS.flatMap((set) => scenariosOf(set).map((one) => recordingOf(set, one)));
const selected = (positionals.length > 0 ? positionals : all).flatMap((name) => {
  const found = all.filter((one) => one === name || one.startsWith(`${name}/`));
  if (found.length > 0) return found;
  throw unusable(`Unknown scenario "${name}": expected a name such as core or core/fetch`);
});
const verdicts = new Verdicts();
for (const set of SETS) {
  const scenarios = scenariosOf(set).filter((one) => selected.includes(recordingOf(set, one)));
  if (scenarios.length === 0) continue;
  if (values.record) await recordSet(set, scenarios);
  const config = [...set.config, `odradek.reactors=${values.reactors}`];
  await using node = await startTarget({ ...set, config }, ODRADEK);
  for (const one of scenarios) verdicts.none(recordingOf(set, one), await replay(one, node));
}
process.exit(verdicts.end());
