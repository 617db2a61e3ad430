// Too old a Node is named as such.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { requireNode } from "./node_version.ts";

const test = suite("client/node_version");

test("requireNode takes the versions that `engines` names, and says which are needed", () => {
  for (const version of ["22.15.0", "22.24.0", "24.0.0", "26.10.0"]) requireNode(version);
  for (const version of ["20.20.2", "22.14.0"]) {
    const message = `The client requires Node 22.15 or newer, found ${version}`;
    assert.throws(
      () => requireNode(version),
      (error: Error) => error.message === message,
    );
  }
});

test.run();
