// Free ports for tests that start many nodes.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { freePorts } from "./ports.ts";

const test = suite("ports");

test("no port is reserved twice, even in ranges that include their own controllers", async () => {
  const ports: number[] = [];
  for (const count of [1, 11, ...Array<number>(30).fill(15)]) {
    const first = await freePorts(count);
    ports.push(...Array.from({ length: count }, (_, i) => first + i));
  }
  assert.is(new Set(ports).size, ports.length);
});

test.run();
