// Strimzi's operator and its resources with this project's nodes, in a Kubernetes of our own or one
// that runs already.

import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { Cluster, externalImage, type Namespace } from "../cluster.ts";
import { checkExample, EXAMPLES } from "./examples.ts";
import {
  type Built,
  findBuilt,
  installOperator,
  removeArchives,
  restartOperator,
} from "./operator.ts";
import { checkPage } from "./page.ts";
import { removeClusters } from "./resources.ts";
import { checkShop } from "./shop.ts";

interface Ground {
  readonly cluster: Cluster;
  readonly namespace: Namespace;
  /** The nodes' image. */
  readonly image: string;
  readonly say: (what: string) => void;
}

/** In the order in which they run. */
const PARTS: Readonly<Record<string, (ground: Ground, only: readonly string[]) => Promise<void>>> =
  {
    page: checkPage,
    tls: async (ground) => await checkShop({ ...ground, isOpen: false }),
    open: async (ground) => {
      // With the status of the previous "shop", the operator would reject the change of security.
      await restartOperator(ground.namespace);
      await checkShop({ ...ground, isOpen: true });
    },
    examples: checkExamples,
  };

async function checkExamples({ say, ...ground }: Ground, only: readonly string[]): Promise<void> {
  const chosen = EXAMPLES.filter(({ file }) => only.length === 0 || only.includes(file));
  const failed: string[] = [];
  for (const example of chosen) {
    try {
      say(`${example.file} ${await checkExample(example, ground)}`);
    } catch (error) {
      failed.push(example.file);
      say(`${example.file} FAILED: ${reason(error)}`);
    }
  }
  if (failed.length > 0)
    throw new Error(`Of ${chosen.length} examples failed ${failed.join(", ")}`);
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      operator: { type: "string" },
      java: { type: "string" },
      cluster: { type: "string" },
      namespace: { type: "string", default: "strimzi" },
    },
  });
  const parts = choose(positionals);
  const built = await findBuilt(values.operator, values.java);
  try {
    await run(built, parts, values);
  } finally {
    await removeArchives(values.namespace);
  }
}

async function run(
  built: Built,
  parts: ReadonlyMap<string, readonly string[]>,
  place: { readonly cluster?: string | undefined; readonly namespace: string },
): Promise<void> {
  const startedMs = performance.now();
  const say = (what: string): void => {
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    console.log(`${String(seconds).padStart(4)} s  ${what}`);
  };
  await using cluster = await Cluster.start({ folder: place.cluster }).catch(sayIfGoIsMissing);
  say("Kubernetes runs");
  await using namespace = await cluster.namespace(place.namespace);
  const repository = await cluster.nodeImage(`${namespace.name}-odradek`);
  const image = externalImage() === undefined ? repository : `${repository}:${VERSION}`;
  say("the nodes' image is made");
  await installOperator(cluster, namespace, built);
  say("the operator is ready");
  try {
    for (const [name, only] of parts) {
      say(`part ${name}:`);
      await PARTS[name]?.({ cluster, namespace, image, say }, only);
    }
  } finally {
    await removeClusters(namespace);
  }
}

function sayIfGoIsMissing(error: unknown): never {
  if (!reason(error).includes("go: command not found")) throw error;
  throw new Error(
    "Go is missing. The first start on a machine builds Kubernetes with it: https://go.dev/dl",
  );
}

/** Parts, each with the examples that are wanted of it; no word means all. */
function choose(words: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const examples = EXAMPLES.map(({ file }) => file);
  const all = [...Object.keys(PARTS), ...examples];
  const unknown = words.filter((word) => !all.includes(word));
  if (unknown.length > 0) {
    throw new Error(`There is no part ${unknown.join(", ")}: choose of ${all.join(", ")}`);
  }
  const only = words.filter((word) => examples.includes(word));
  const names = words.length === 0 ? Object.keys(PARTS) : words.filter((word) => word in PARTS);
  if (only.length > 0) names.push("examples");
  return new Map(names.map((name) => [name, only]));
}

try {
  await main();
} catch (error) {
  console.error(reason(error));
  process.exitCode = 1;
}
