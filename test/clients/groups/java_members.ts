// Java consumers for the scripts that need no other client.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { javaClient } from "../other_clients.ts";
import type { Journal } from "./journal.ts";
import { SharedJvm } from "./members.ts";

export const CLASSIC_ASSIGNORS = {
  eager: "org.apache.kafka.clients.consumer.RangeAssignor",
  cooperative: "org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
} as const;

/** Compiles the member program into a subfolder of `folder`. */
export async function startJavaMembers(folder: string, journal: Journal): Promise<SharedJvm> {
  const classes = join(folder, "java");
  await mkdir(classes);
  const client = javaClient();
  await client.install(classes);
  return new SharedJvm(client.groups.command(classes), journal);
}
