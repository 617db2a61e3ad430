// Selection of the cluster in KUBECONFIG. No test here contacts a cluster.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Cluster } from "./cluster.ts";

const test = suite("kubernetes/cluster");
const IMAGE = "registry.example.org/odradek";
const original = process.env;

test.after.each(() => {
  process.env = original;
});

test("KUBECONFIG and ODRADEK_TEST_IMAGE select a cluster, and no image is built", async () => {
  process.env = { ...original, KUBECONFIG: "/nonexistent/config", ODRADEK_TEST_IMAGE: IMAGE };
  await using cluster = await Cluster.start();
  assert.is(await cluster.run("sh", ["-c", 'echo "$KUBECONFIG"']), "/nonexistent/config\n");
  assert.is(await cluster.nodeImage("local"), IMAGE);
});

test("without KUBECONFIG the default context of kubectl is not used", async () => {
  process.env = { ...original, KUBECONFIG: "", ODRADEK_TEST_IMAGE: IMAGE };
  assert.match(String(await Cluster.start().catch(String)), "KUBECONFIG is not");
});

test.run();
