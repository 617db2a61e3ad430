// Runs Java and librdkafka through each state of `states.ts`, with both group protocols.
// aiokafka takes part where its handling of an error differs from theirs.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { unusable } from "../../harness/command_line.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { installVenv, pythonIn } from "../../harness/python/venv.ts";
import { CLASSIC_ASSIGNORS, startJavaMembers } from "../groups/java_members.ts";
import { Journal } from "../groups/journal.ts";
import { memberProcesses } from "../groups/members.ts";
import { AIOKAFKA, CONFLUENT_KAFKA } from "../other_clients.ts";
import type { Variant } from "./applications.ts";
import { STATES } from "./states.ts";

const PROGRAMS = join(import.meta.dirname, "..", "programs");

async function main(): Promise<number> {
  const { positionals } = parseArgs({ allowPositionals: true });
  const known = Object.keys(STATES);
  const unknown = positionals.find((name) => !known.includes(name));
  if (unknown) throw unusable(`Unknown state "${unknown}": expected ${known.join(", ")}`);
  const names = positionals.length > 0 ? positionals : known;
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("states"), removeFolder);
  await installVenv(folder, [CONFLUENT_KAFKA, AIOKAFKA]);
  const python = (file: string): string[] => [pythonIn(folder), join(PROGRAMS, file)];
  let failed = 0;
  for (const name of names) {
    await mkdir(join(folder, name));
    using journal = new Journal(join(folder, name, "journal"));
    const librdkafka = memberProcesses(python("confluent_kafka_member.py"), journal);
    const aiokafka = memberProcesses(python("aiokafka_member.py"), journal);
    await using jvm = await startJavaMembers(join(folder, name), journal);
    const variants: Variant[] = [
      { name: "java-classic", startMember: jvm.start, classic: CLASSIC_ASSIGNORS.eager },
      { name: "java-consumer", startMember: jvm.start },
      { name: "librdkafka-classic", startMember: librdkafka, classic: "range" },
      { name: "librdkafka-cooperative", startMember: librdkafka, classic: "cooperative-sticky" },
      { name: "librdkafka-consumer", startMember: librdkafka },
    ];
    const readOnlyVariants = [{ name: "aiokafka", startMember: aiokafka }];
    try {
      await STATES[name]?.({ variants, readOnlyVariants, journal });
      console.log(`ok   ${name}`);
    } catch (error) {
      failed++;
      console.log(`FAIL ${name}: ${reason(error)}`);
    }
  }
  console.log(`${names.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

process.exit(await main());
