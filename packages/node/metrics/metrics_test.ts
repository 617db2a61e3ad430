// The text of metrics, and what of it is made anew.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Family, gauge } from "./family.ts";
import { MetricsText } from "./metrics.ts";

const test = suite("metrics text");

const PARTITIONS = 1200;

function sizes(values: readonly number[]): Family {
  const labels = values.map((_, i) => `partition="${i}"`);
  return { name: "size", help: "Bytes.", type: "gauge", samples: [], rows: { labels, values } };
}

const textOf = (parts: readonly Uint8Array[]): string => Buffer.concat(parts).toString();

test("MetricsText.of separates families, and leaves out those without series", async () => {
  const none = { name: "none", help: "Nothing.", type: "gauge", samples: [] } as const;
  const parts = await new MetricsText().of([gauge("a", "One.", 1), none, sizes([5, 6])]);
  assert.is(
    textOf(parts),
    "# HELP a One.\n# TYPE a gauge\na 1\n\n" +
      '# HELP size Bytes.\n# TYPE size gauge\nsize{partition="0"} 5\nsize{partition="1"} 6\n',
  );
});

test("MetricsText.of declares a family whose value is unknown, without a series", async () => {
  const parts = await new MetricsText().of([gauge("a", "One.", Number.NaN)]);
  assert.is(textOf(parts), "# HELP a One.\n# TYPE a gauge\n");
});

test("MetricsText.of makes anew what has changed, and only that", async () => {
  const making = new MetricsText();
  const values = Array.from({ length: PARTITIONS }, (_, i) => i);
  const before = await making.of([sizes(values)]);
  const changed = values.with(700, -1);
  const after = await making.of([sizes(changed)]);
  assert.equal(after.map((part, i) => part === before[i]), [false, true, false, true]);
  assert.is(textOf(after), textOf(await new MetricsText().of([sizes(changed)])));
  const more = [...changed, 7];
  assert.is(
    textOf(await making.of([sizes(more)])),
    textOf(await new MetricsText().of([sizes(more)])),
  );
  const fewer = changed.slice(0, 501);
  assert.is(
    textOf(await making.of([sizes(fewer)])),
    textOf(await new MetricsText().of([sizes(fewer)])),
  );
});

test.run();
