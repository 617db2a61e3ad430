// A link that a release has stored keeps its settings and the states of its topics, and continues.
// Runs in test:full, for about 15 s.

import assert from "node:assert/strict";
import { connect } from "@odradek/client";
import { suite } from "uvu";
import { openArchive, readArchived } from "../data_directory/archives.ts";
import { assertSameContents, type Contents, readContents } from "../data_directory/contents.ts";
import type { TestCluster } from "../harness/cluster.ts";
import { eventually } from "../harness/wait.ts";
import { odradek } from "./commands.ts";
import { mirrorLayout, readLinkState } from "./mirror.ts";
import { hasExtensions, RELEASES } from "./releases.ts";

const test = suite("released/mirror");
/** The defaults of settings that 0.4.0 lacks. */
const LATER_SETTINGS = { excludedGroupPattern: "", startTimeMs: -1 };

const PROMOTED = ["promoted", "failed-over"];

/** The nodes' clocks continue from the recording, and their topics reject later timestamps. */
function writerAt(timestamp: number) {
  return async (cluster: TestCluster, topic: string): Promise<number> => {
    await using client = connect(cluster.addresses);
    return (await client.producer().send({ topic, partition: 0, value: "new", timestamp })).offset;
  };
}

for (const name of RELEASES.filter(hasExtensions).map((one) => `released/${one}-mirror`)) {
  test(`${name} has its recorded contents and link, which resumes`, async () => {
    const { contents, ...options } = await readArchived(name);
    await using source = await openArchive(`${name}-source`, { quorum: "static" });
    await using cluster = await openArchive(name, mirrorLayout(source));
    const links = (contents["links"] as { settings: object }[]).map((link) => {
      return { ...link, settings: { ...LATER_SETTINGS, ...link.settings } };
    });
    await eventually(async () => {
      const found = await readContents(cluster.addresses, options);
      assertSameContents({ ...found, links: await readLinkState(cluster) }, { ...contents, links });
    });
    const write = writerAt(options.sinceMs);
    await assert.rejects(write(cluster, "mirrored"), { error: "POLICY_VIOLATION" });
    await assert.rejects(write(cluster, "halted"), { error: "POLICY_VIOLATION" });
    assert.equal(await write(cluster, "promoted"), 16);
    assert.equal(await write(cluster, "failed-over"), 15);

    assert.equal(await write(source, "mirrored"), 15);
    await odradek(source, "configs --alter --user alice --delete-config consumer_byte_rate");
    await odradek(source, "acls --remove --force --topic *");
    await odradek(cluster, "mirror resume --link old");
    const usersIn = (value: unknown) =>
      [...new Set(JSON.stringify(value).match(/alice|bob/g))].sort();
    await eventually(async () => {
      const found = await readContents(cluster.addresses);
      // The copied ACLs of promoted topics stay.
      const acls = found["acls"] as { resourceName: string }[];
      found["acls"] = acls.filter(({ resourceName }) => !PROMOTED.includes(resourceName));
      assert.equal((found["partition mirrored-0"] as Contents)["highWatermark"], 16);
      // The link deletes only what it has created.
      for (const kind of ["acls", "quotas"]) {
        assert.deepEqual(usersIn(contents[kind]), ["alice", "bob"], kind);
        assert.deepEqual(usersIn(found[kind]), ["bob"], kind);
      }
    });
    await odradek(cluster, "mirror verify --link old --topic mirrored");
  });
}

test.run();
