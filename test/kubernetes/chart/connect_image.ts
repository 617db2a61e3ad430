// What stands for Apache Kafka's own image where Kafka Connect is run: its start script, with the
// classes of the reference that other checks use too.

import { chmod, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { kafkaClasses } from "../../harness/java/kafka.ts";
import { runCommand } from "../../harness/run_command.ts";

const MAIN = "org.apache.kafka.connect.cli.ConnectDistributed";

/** Rejects if the reference or Java is not there. */
export async function makeConnectImage(folder: string): Promise<void> {
  const classes = await kafkaClasses();
  const java = (await runCommand("sh", ["-c", 'readlink -f "$(command -v java)"'])).trim();
  const bin = join(folder, "opt", "kafka", "bin");
  await mkdir(bin, { recursive: true });
  const script = join(bin, "connect-distributed.sh");
  await writeFile(script, `#!/bin/sh\nexec '${java}' -Xmx256M -cp '${classes}' ${MAIN} "$@"\n`);
  await chmod(script, 0o755);
}
