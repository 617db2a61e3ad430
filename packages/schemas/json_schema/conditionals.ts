// Compares `if` and `contains`, whose subschemas select values as well as constrain them.

import { type Incompatibilities, merged } from "../comparison.ts";
import type { JsonMembers } from "../json.ts";
import type { ContainerPair } from "./containers.ts";
import { below, changed, numberAt } from "./keywords.ts";

/**
 * A branch of the reader may apply only to values to which the writer's applies. Conditions are
 * compared strictly under every policy, because each property changes which values they select.
 */
export function compareConditions(
  pair: ContainerPair,
  acceptsStrictly: ContainerPair["accepts"],
): Incompatibilities {
  const { reader, writer, path, accepts } = pair;
  const [read, written] = [reader.get("if"), writer.get("if")];
  if (read === undefined) return [];
  const compareBranch = (keyword: "then" | "else"): Incompatibilities => {
    const branch = reader.get(keyword) ?? true;
    if (written === undefined) {
      return accepts(branch, writer, path).length === 0 ? [] : changed(pair, "if");
    }
    if (accepts(branch, true, path).length === 0) return [];
    const [wider, narrower] = keyword === "then" ? [written, read] : [read, written];
    if (acceptsStrictly(wider, narrower, path).length > 0) return changed(pair, "if");
    return accepts(branch, writer.get(keyword) ?? true, below(path, keyword));
  };
  return merged([compareBranch("then"), compareBranch("else")]);
}

export function compareContains(pair: ContainerPair): Incompatibilities {
  const { reader, writer, path, accepts } = pair;
  const [read, written] = [reader.get("contains"), writer.get("contains")];
  const min = (schema: JsonMembers): number => numberAt(schema, "minContains") ?? 1;
  const max = (schema: JsonMembers): number =>
    numberAt(schema, "maxContains") ?? Number.POSITIVE_INFINITY;
  const [hasMin, hasMax] = [min(reader) > 0, Number.isFinite(max(reader))];
  if (read === undefined || !(hasMin || hasMax)) return [];
  if (written === undefined) return changed(pair, "contains");
  if (min(reader) > min(writer)) return changed(pair, "minContains");
  if (max(reader) < max(writer)) return changed(pair, "maxContains");
  const matchesFewer = hasMin && accepts(read, written, path).length > 0;
  const matchesMore = hasMax && accepts(written, read, path).length > 0;
  return matchesFewer || matchesMore ? changed(pair, "contains") : [];
}
