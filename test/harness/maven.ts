// Java libraries from Maven's repositories, for programs that are compiled in a run.

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "./run_command.ts";

/** `group:artifact:version` each, with what they need. Returns a class path. */
export async function mavenClasses(folder: string, wanted: readonly string[]): Promise<string> {
  await mkdir(folder, { recursive: true });
  const pom = join(folder, "pom.xml");
  const dependencies = wanted.map((one) => {
    const [group, artifact, version] = one.split(":");
    const id = `<groupId>${group}</groupId><artifactId>${artifact}</artifactId>`;
    return `<dependency>${id}<version>${version}</version></dependency>`;
  });
  await writeFile(
    pom,
    `<project xmlns="http://maven.apache.org/POM/4.0.0">
      <modelVersion>4.0.0</modelVersion>
      <groupId>run</groupId><artifactId>run</artifactId><version>1</version>
      <dependencies>${dependencies.join("")}</dependencies>
    </project>`,
  );
  const jars = join(folder, "jars");
  const copy = ["dependency:copy-dependencies", "-DincludeScope=runtime"];
  await runCommand("mvn", ["-B", "-q", "-f", pom, ...copy, `-DoutputDirectory=${jars}`]);
  return `${jars}/*`;
}

/** The version of Kafka whose classes the reference's script names: `4.4.0`. */
export async function kafkaVersion(peer: string): Promise<string> {
  const classes = (await runCommand(peer, ["classpath"])).trim();
  const files = await runCommand("bash", ["-c", `ls -d ${classes}`]);
  const version = /kafka-clients-([\d.]+)\.jar/.exec(files)?.[1];
  if (version === undefined) throw new Error(`There is no kafka-clients in ${classes}`);
  return version;
}
