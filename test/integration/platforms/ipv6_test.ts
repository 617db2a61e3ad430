// Runs `ipv6_cluster.ts` in a network namespace of its own.
// Runs in test:full.
// Runs nightly.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { again } from "../../harness/faults/hosts.ts";

const test = suite("IPv6");

const PROBE = ["--net", "--mount", "--map-root-user", "ip", "link", "set", "lo", "up"];
const hasNamespaces = spawnSync("unshare", PROBE).status === 0;
const withNamespaces = requiring(test, hasNamespaces, "network namespaces");

withNamespaces("a cluster on 0.0.0.0 works on a host without any IPv4 address", async () => {
  assert.is(await again([join(import.meta.dirname, "ipv6_cluster.ts")], { isApart: true }), 0);
});

test.run();
