// docs/develop/options.md lists every option, with its actual default.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Consumer, FETCH_DEFAULTS } from "../consumer/consumer.ts";
import { consumerSettings } from "../groups/options.ts";
import { PRODUCER_DEFAULTS } from "../producer/producer.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

const test = suite("options/options_page");

const PAGE = readFileSync(new URL("../../../docs/develop/options.md", import.meta.url), "utf8");
const UNITS: Record<string, number> = { ms: 1, s: 1000, minutes: 60_000, KiB: 1024, MiB: 2 ** 20 };
const UNKNOWN = { noSuchOption: 1 } as never;

/** The column of defaults in these sections, by option. */
function documented(...titles: string[]): Map<string, string> {
  const sections = PAGE.split("\n## ").filter((one) => titles.includes(one.split("\n")[0] ?? ""));
  const rows = sections.join("\n").matchAll(/^\| `(\w+)` \| (.*?) \|/gm);
  return new Map([...rows].map(([, name = "", text = ""]) => [name, text]));
}

/** The value of a literal or quantity; undefined for a description. */
function parsed(text: string): unknown {
  if (text.startsWith("`")) return JSON.parse(text.slice(1, -1));
  const [initialMs, maxMs] = [...text.matchAll(/(\d+) (ms|s|minutes|KiB|MiB)\b/g)].map(
    ([, count, unit = ""]) => Number(count) * (UNITS[unit] as number),
  );
  return maxMs === undefined ? initialMs : { initialMs, maxMs };
}

/** The error for an unknown option lists the valid names. */
function accepted(call: () => unknown): string[] {
  try {
    call();
  } catch (error) {
    return ((error as Error).message.split(": expected ")[1] ?? "").split(", ").sort();
  }
  return [];
}

function assertMatches(rows: Map<string, string>, names: string[], defaults: object): void {
  assert.equal([...rows.keys()].sort(), names);
  for (const [name, text] of rows) {
    const value = parsed(text);
    if (value !== undefined || text === "none")
      assert.equal(Reflect.get(defaults, name), value, name);
  }
}

const cluster = (options: object = {}) => new FakeCluster().cluster(options);

test("the page has the options of connect", () => {
  const names = accepted(() => cluster({ noSuchOption: 1 }));
  assertMatches(documented("Connections"), names, cluster().settings);
});

test("the page has the options of a producer", () => {
  const names = accepted(() => cluster().producer(UNKNOWN));
  assertMatches(documented("Producer"), names, PRODUCER_DEFAULTS);
});

test("the page has the options of a group consumer", () => {
  const names = accepted(() => cluster().consumer("g", UNKNOWN));
  const { groupId: _, ...defaults } = consumerSettings({ groupId: "g" });
  assertMatches(documented("Group consumer", "Fetching"), names, defaults);
});

test("the page has the fetch options", () => {
  const names = accepted(() => new Consumer(cluster(), UNKNOWN));
  assertMatches(documented("Fetching"), names, FETCH_DEFAULTS);
});

test.run();
