// The fencing simulation detects the removal of each rule, and no loss with all of them.
// Runs in test:full.
// Runs in its own process.

import { registerHooks } from "node:module";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FENCING_RULES } from "./fencing_rules.ts";
import * as original from "./fencing_simulation.ts";

const test = suite("fencing rules");
const SEEDS = 300;

// The query of a URL selects a copy of this package without one rule.
registerHooks({
  resolve(specifier, context, next) {
    const query = /\?rule=\d$/.exec(context.parentURL ?? "")?.[0] ?? "";
    return next(specifier.startsWith(".") ? specifier + query : specifier, context);
  },
  load(url, context, next) {
    const loaded = next(url, context);
    const [rule] = FENCING_RULES.flatMap((one, i) =>
      [one, ...(one.more ?? [])].filter(({ file }) => url.endsWith(`${file}?rule=${i}`)),
    );
    if (rule === undefined) return loaded;
    const parts = String(loaded.source).split(rule.from);
    assert.is(parts.length, 2, `${rule.file} has "${rule.from}" once`);
    return { ...loaded, source: parts.join(rule.to) };
  },
});

async function firstViolation({ simulateFencing }: typeof original): Promise<string | undefined> {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { violation } = await simulateFencing(seed);
    if (violation !== undefined) return `seed ${seed}: ${violation}`;
  }
  return undefined;
}

test("nothing is lost with all rules", async () => {
  assert.is(await firstViolation(original), undefined);
});

for (const [i, { name }] of FENCING_RULES.entries()) {
  test(`records are lost without the rule: ${name}`, async () => {
    assert.ok(await firstViolation(await import(`./fencing_simulation.ts?rule=${i}`)));
  });
}

test.run();
