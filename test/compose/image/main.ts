// Checks that the built image replaces those of Kafka: see docs/deploy/replace_image.md.

import * as assert from "uvu/assert";
import { checkBitnamiSecurity, checkCommands } from "./conventions.ts";
import { checkGo, checkJava, checkNode, checkPython } from "./testcontainers.ts";
import { checkEmptyVolumes, checkKafkaVolumes } from "./volumes.ts";

const PARTS = new Map([
  ["volumes", checkKafkaVolumes],
  ["empty", checkEmptyVolumes],
  ["commands", checkCommands],
  ["security", checkBitnamiSecurity],
  ["java", checkJava],
  ["node", checkNode],
  ["python", checkPython],
  ["go", checkGo],
]);

for (const name of process.argv.length > 2 ? process.argv.slice(2) : PARTS.keys()) {
  const check = PARTS.get(name);
  assert.ok(check, `Invalid part ${name}: expected ${[...PARTS.keys()].join(", ")}`);
  try {
    await check();
    console.log(`ok   ${name}`);
  } catch (error) {
    console.log(`FAIL ${name}`, error);
    process.exitCode = 1;
  }
}
