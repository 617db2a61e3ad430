// Loads the metadata of many topics at once. Loaded in turn, each new or missing topic makes the
// client request all that it knows again, which takes quadratic time.

import type { Cluster } from "@odradek/client";

/** More names than this are compared with the cluster's, which limits the size of the request. */
const UNCHECKED_TOPICS_MAX = 10_000;

/** Afterwards `cluster.view` has those of the topics that exist and are authorized. */
export async function loadTopics(
  cluster: Cluster,
  items: readonly { readonly topic: string }[],
): Promise<void> {
  let names = new Set(items.map(({ topic }) => topic));
  if (names.difference(cluster.view.topics).size > UNCHECKED_TOPICS_MAX) {
    const existing = await cluster.persist(() => cluster.topics());
    names = names.intersection(new Set(existing.map(({ name }) => name)));
  }
  for (const name of names) cluster.use(name);
  if (names.size > 0) await cluster.persist(() => cluster.refresh());
}
