// The tree against a plain map.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PrefixTree } from "./prefix_tree.ts";

const test = suite("PrefixTree");

/** Few letters, so that keys begin with each other. */
const key = fc.string({ unit: fc.constantFrom("a", "b", "ü"), maxLength: 6 });

test("PrefixTree finds the keys with which a text begins, after any updates", async () => {
  const change = fc.tuple(key, fc.option(fc.nat(9)));
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 60 }), fc.array(key), (changes, texts) => {
      const tree = new PrefixTree<number>();
      const model = new Map<string, number>();
      for (const [name, value] of changes) {
        if (value === null) {
          tree.delete(name);
          model.delete(name);
        } else {
          tree.set(name, value);
          model.set(name, value);
        }
      }
      for (const text of [...texts, ...changes.map(([name]) => name)]) {
        const expected = [...model]
          .filter(([name]) => text.startsWith(name))
          .sort(([a], [b]) => a.length - b.length)
          .map(([, value]) => value);
        assert.equal(tree.along(text), expected, text);
        assert.is(tree.get(text), model.get(text), text);
      }
    }),
  );
});

test.run();
