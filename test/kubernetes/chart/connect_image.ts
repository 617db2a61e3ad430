// What stands for Apache Kafka's own image where Kafka Connect is run: its start script, with the
// classes of the reference that other checks use too.

import { existsSync } from "node:fs";
import { chmod, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "../../harness/run_command.ts";
import { KAFKA_LAUNCHER, missingKafka } from "../../kafka/launcher.ts";

const MAIN = "org.apache.kafka.connect.cli.ConnectDistributed";

/** Rejects if the reference or Java is not there. */
export async function makeConnectImage(folder: string): Promise<void> {
  if (!existsSync(KAFKA_LAUNCHER)) throw new Error(missingKafka(KAFKA_LAUNCHER));
  const classes = (await runCommand(KAFKA_LAUNCHER, ["classpath"])).trim();
  const java = (await runCommand("sh", ["-c", 'readlink -f "$(command -v java)"'])).trim();
  const bin = join(folder, "opt", "kafka", "bin");
  await mkdir(bin, { recursive: true });
  const script = join(bin, "connect-distributed.sh");
  await writeFile(script, `#!/bin/sh\nexec '${java}' -Xmx256M -cp '${classes}' ${MAIN} "$@"\n`);
  await chmod(script, 0o755);
}
