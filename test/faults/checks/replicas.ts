// Checks that the replicas of the workloads' topics have recovered, and that they are equal.

import { reason } from "@odradek/base";
import { type NewTopic, unwrap } from "@odradek/client";
import { textOf } from "../../harness/commands.ts";
import { differencesOf } from "../../harness/log_files.ts";
import { untilClear } from "../../harness/wait.ts";
import type { Run } from "../run.ts";
import { connectTo, logDirectoryOf, type NodeSite, type Site } from "../site.ts";

/** Waits until all replicas are in sync. Returns the problem if that takes more than `msMax`. */
export async function outOfSync(
  site: Site,
  topics: readonly Pick<NewTopic, "name">[],
  msMax: number,
): Promise<string[]> {
  await using cluster = connectTo(site.operator);
  const lagging = async (): Promise<string | undefined> => {
    for (const [name, outcome] of await cluster.admin.describeTopics(topics.map((t) => t.name))) {
      for (const [i, { replicas, inSyncReplicas: isr }] of unwrap(outcome).partitions.entries()) {
        if (isr.length < replicas.length)
          return `${name}-${i} has the ISR [${isr}] of [${replicas}]`;
      }
    }
    return undefined;
  };
  return await untilClear("replicas in sync", lagging, msMax).then(
    () => [],
    (error: unknown) => [reason(error)],
  );
}

/** Compares the segment files. Every broker must have a replica of every partition. */
export async function identicalReplicas({ deployment, topics, verdicts }: Run<NodeSite>) {
  const { nodes } = deployment;
  const folders = await Promise.all(nodes.brokers.map((id) => logDirectoryOf(deployment, id)));
  for (const { name: topic, partitions = 1 } of topics) {
    const differences = await differencesOf(folders, { topic, partitions });
    verdicts.none(`the replicas of ${topic} are identical`, differences);
  }
}

/** Compares the replicas with `odradek replicas verify`. */
export async function verifiedReplicas({ site, topics, verdicts }: Run): Promise<void> {
  const output = await textOf("replicas", "verify", "--bootstrap-server", site.operator.addresses);
  for (const { name, partitions = 1 } of topics) {
    const lines = output.split("\n").filter((line) => line.startsWith(`${name}-`));
    const differences = lines.filter((line) => !/ (are|is) the same, /.test(line));
    const problems = lines.length < partitions ? [`it printed: ${output}`] : differences;
    verdicts.none(`replicas verify finds no difference in ${name}`, problems);
  }
}
