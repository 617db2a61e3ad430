// application.ts ADDRESS CA_FILE STEP:TOPIC…: runs steps of the workload over TLS. It is bundled
// into a project that has the package installed, and uses that package's client.

import { readFile } from "node:fs/promises";
import { connect } from "@odradek/client";
import { compact, verify, write } from "./workload.ts";

const STEPS = { compact, verify, write };

const [address = "", caFile = "", ...steps] = process.argv.slice(2);
await using kafka = connect(address, { tls: { ca: await readFile(caFile) } });
for (const [step, topic = ""] of steps.map((one) => one.split(":"))) {
  await STEPS[step as keyof typeof STEPS](kafka, topic);
}
