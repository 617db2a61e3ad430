// Free ports for tests that start many nodes.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { freePorts } from "./processes.ts";

const test = suite("processes");

test("freePorts finds also so many that some are the controllers' of others", async () => {
  for (const count of [1, 11, 25]) assert.ok(await freePorts(count) > 0);
});

test.run();
