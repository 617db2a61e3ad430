// Runs Java and librdkafka through each state of `states.ts`, with both group protocols.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { unusable } from "../../harness/command_line.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { CLASSIC_ASSIGNORS, startJavaMembers } from "../groups/java_members.ts";
import { Journal } from "../groups/journal.ts";
import { memberProcesses, type StartMember } from "../groups/members.ts";
import { CONFLUENT_KAFKA, otherClients } from "../other_clients.ts";
import type { Variant } from "./applications.ts";
import { STATES } from "./states.ts";

async function main(): Promise<number> {
  const { positionals } = parseArgs({ allowPositionals: true });
  const known = Object.keys(STATES);
  const unknown = positionals.find((name) => !known.includes(name));
  if (unknown) throw unusable(`Unknown state "${unknown}": expected ${known.join(", ")}`);
  const names = positionals.length > 0 ? positionals : known;
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("states"), removeFolder);
  const journal = cleanup.use(new Journal(join(folder, "journal")));
  const librdkafka = await installLibrdkafka(folder, journal);
  let failed = 0;
  for (const name of names) {
    await mkdir(join(folder, name));
    await using jvm = await startJavaMembers(join(folder, name), journal);
    const variants: Variant[] = [
      { name: "java-classic", startMember: jvm.start, classic: CLASSIC_ASSIGNORS.eager },
      { name: "java-consumer", startMember: jvm.start },
      { name: "librdkafka-classic", startMember: librdkafka, classic: "range" },
      { name: "librdkafka-consumer", startMember: librdkafka },
    ];
    try {
      await STATES[name]?.({ variants, journal });
      console.log(`ok   ${name}`);
    } catch (error) {
      failed++;
      console.log(`FAIL ${name}: ${reason(error)}`);
    }
  }
  console.log(`${names.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

async function installLibrdkafka(folder: string, journal: Journal): Promise<StartMember> {
  const client = otherClients.find(({ name }) => name === CONFLUENT_KAFKA);
  if (client?.groups === undefined) throw new Error(`${CONFLUENT_KAFKA} has no member program`);
  await client.install(folder);
  return memberProcesses(client.groups.command(folder), journal);
}

process.exit(await main());
