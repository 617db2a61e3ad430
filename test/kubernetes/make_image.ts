// Makes the image as a folder where its user wants it.

import { reason } from "@odradek/base";
import { makeImage } from "./image.ts";

const [folder] = process.argv.slice(2);
if (folder === undefined) {
  console.error("Usage: node scripts/run.ts kubernetes-image FOLDER");
  process.exit(2);
}
try {
  await makeImage(folder);
  console.log(folder);
} catch (error) {
  console.error(reason(error));
  process.exit(1);
}
