// Downloads Java libraries from Maven Central, once per machine.

import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CACHE, removeFolder } from "../folders.ts";
import { runCommand } from "../run_command.ts";

/** Returns a class path with these `group:artifact:version[:classifier]` and dependencies. */
export async function mavenClasses(artifacts: readonly string[]): Promise<string> {
  const jars = join(CACHE, `jars-${hash("sha1", artifacts.join())}`);
  if (existsSync(jars)) return `${jars}/*`;
  console.error(`Downloading ${artifacts.join(", ")} with Maven`);
  await mkdir(CACHE, { recursive: true });
  const work = await mkdtemp(join(CACHE, "download-"));
  try {
    await writeFile(join(work, "pom.xml"), pomOf(artifacts));
    const copy = ["dependency:copy-dependencies", "-DincludeScope=runtime"];
    const env = { MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${process.env["MAVEN_OPTS"] ?? ""}` };
    await runCommand("mvn", ["-B", "-q", ...copy, "-DoutputDirectory=jars"], { cwd: work, env });
    await rename(join(work, "jars"), jars);
  } catch (error) {
    // A concurrent run may have finished first.
    if (!existsSync(jars)) throw error;
  } finally {
    await removeFolder(work);
  }
  return `${jars}/*`;
}

function pomOf(artifacts: readonly string[]): string {
  const dependencies = artifacts.map((one) => {
    const [group, artifact, version, classifier = ""] = one.split(":");
    const id = `<groupId>${group}</groupId><artifactId>${artifact}</artifactId>`;
    const variant = `<version>${version}</version><classifier>${classifier}</classifier>`;
    return `<dependency>${id}${variant}</dependency>`;
  });
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
    <modelVersion>4.0.0</modelVersion>
    <groupId>run</groupId><artifactId>run</artifactId><version>1</version>
    <dependencies>${dependencies.join("")}</dependencies>
  </project>`;
}
