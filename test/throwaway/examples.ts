// Runs the examples that test with `odradek throwaway`, as their index describes.

import { checkExampleInClone } from "../packaging/examples.ts";

const chosen = process.argv.slice(2);
for (const name of chosen.length > 0 ? chosen : ["pytest", "go_test", "junit"]) {
  await checkExampleInClone(name);
  console.log(`ok   ${name}`);
}
