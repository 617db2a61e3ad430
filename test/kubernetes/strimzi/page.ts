// The session of docs/deploy/strimzi.md: from the resources to two records read, and a report.

import { VERSION } from "@odradek/base/version";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { blocksOf, prepareFolder, runBlocks } from "../../harness/page_session.ts";
import type { Cluster, Namespace } from "../cluster.ts";
import { removeClusters } from "./resources.ts";

const PAGE = "docs/deploy/strimzi.md";
/** Names of the page. */
const IMAGE = `registry.example.com/odradek:${VERSION}`;
const NAMESPACES = ["-n kafka", "--namespace kafka"];

export interface PageOptions {
  readonly cluster: Cluster;
  readonly namespace: Namespace;
  readonly image: string;
  readonly say: (what: string) => void;
}

export async function checkPage({ cluster, namespace, image, say }: PageOptions): Promise<void> {
  const folder = await temporaryFolder("strimzi-page");
  try {
    await prepareFolder(folder);
    const blocks = await blocksOf(PAGE, "Deploy a cluster");
    const { code, output, missing } = await runBlocks(blocks, {
      folder,
      replaced: new Map([
        [IMAGE, image],
        ...NAMESPACES.map((text) => [text, text.replace("kafka", namespace.name)] as const),
      ]),
      environment: cluster.environment,
    });
    assert.equal([code, missing], [0, []], output);
    say("the page's commands print what it says");
    await removeClusters(namespace, "letters");
  } finally {
    await removeFolder(folder);
  }
}
