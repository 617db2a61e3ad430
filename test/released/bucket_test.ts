// The tiered segments and backup points that a release has written to a bucket stay usable.
// Runs in test:full, for about 20 s.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@odradek/client";
import { suite } from "uvu";
import {
  ARCHIVE_CONFIG,
  AUTHORIZER,
  openArchive,
  readArchived,
  shiftedClock,
} from "../data_directory/archives.ts";
import { assertSameContents, type Contents, readContents } from "../data_directory/contents.ts";
import { unpack } from "../data_directory/files.ts";
import { startCluster } from "../harness/cluster.ts";
import { FIXTURES, removeFolder, temporaryFolder } from "../harness/folders.ts";
import { eventually } from "../harness/wait.ts";
import { BUCKET_LAYOUT, bucketConfig, readRestorable, waitUntilTiered } from "./bucket.ts";
import { odradek } from "./commands.ts";
import { OTHER_CLUSTER_ID } from "./layout.ts";
import { hasExtensions, RELEASES } from "./releases.ts";

const test = suite("released/bucket");

for (const name of RELEASES.filter(hasExtensions).map((one) => `released/${one}-bucket`)) {
  test(`${name} serves both tiers, and continues its manifests and backups`, async () => {
    const { contents, ...options } = await readArchived(name);
    const { points: _, ...expected } = contents;
    await using cluster = await openArchive(name, BUCKET_LAYOUT);
    await eventually(async () => {
      assertSameContents(await readContents(cluster.addresses, options), expected);
    });
    await using client = connect(cluster.addresses);
    const value = "x".repeat(600_000);
    const record = { topic: "tiered", partition: 0, value, timestamp: options.sinceMs };
    for (let i = 0; i < 3; i++) await client.producer().send(record);
    await waitUntilTiered(cluster);
    const countOf = (all: Contents) => (all["partition tiered-0"] as Contents)["recordCount"];
    // A fetch without a wait is empty if its remote read is slow.
    const found = await eventually(() => readRestorable(cluster));
    assert.equal(countOf(found), Number(countOf(expected)) + 3);
    await odradek(cluster, "tiered verify --records");
    await odradek(cluster, "backup create");
    await odradek(cluster, "backup verify --records --point 3");
  });

  for (const point of [1, 2]) {
    test(`point ${point} of ${name} is restored into a new cluster`, async () => {
      const { contents, sinceMs } = await readArchived(name);
      await using cleanup = new AsyncDisposableStack();
      const folder = cleanup.adopt(await temporaryFolder("bucket"), removeFolder);
      await unpack(join(FIXTURES, `${name}.tar.gz`), folder);
      const file = join(folder, "bucket.properties");
      await writeFile(file, bucketConfig(folder).join("\n"));
      await using cluster = await startCluster({
        ...BUCKET_LAYOUT,
        nodes: [{ through: shiftedClock(sinceMs) }],
        config: [...ARCHIVE_CONFIG, ...AUTHORIZER, OTHER_CLUSTER_ID],
      });
      await odradek(cluster, `restore --point ${point} --execute --config`, file);
      const expected = (contents["points"] as Contents[])[point - 1] as Contents;
      assertSameContents(await eventually(() => readRestorable(cluster)), expected);
    });
  }
}

test.run();
