// Data stored by a release opens whole in this version.
// Runs in test:full, for about 60 s.

import assert from "node:assert/strict";
import { connect, Producer } from "@odradek/client";
import { suite } from "uvu";
import { openArchive, readArchived } from "../data_directory/archives.ts";
import { assertSameContents, readContents } from "../data_directory/contents.ts";
import { endLeftOpen } from "../data_directory/transactions/written_transactions.ts";
import { eventually } from "../harness/wait.ts";
import { readSchemas, releaseLayout } from "./layout.ts";
import { RELEASES } from "./releases.ts";

const test = suite("released/data");

for (const name of RELEASES.flatMap((one) => [`released/${one}-node`, `released/${one}-cluster`])) {
  test(`${name} has its recorded contents, and accepts writes`, async () => {
    const { contents, ...options } = await readArchived(name);
    await using cluster = await openArchive(name, await releaseLayout(options.has));
    // High watermarks are behind until the followers have fetched.
    await eventually(async () => {
      const found = await readContents(cluster.addresses, options);
      assertSameContents({ ...found, ...(await readSchemas(options.has)) }, contents);
    });
    await using client = connect(cluster.addresses);
    await using producer = new Producer(client);
    assert.equal((await producer.send({ topic: "od-plain", value: "new" })).offset, 585);
    if (options.has.transactions) await endLeftOpen(client, "od-tx-open", true);
  });
}

test.run();
