// Follows docs/deploy/kubernetes.md from the first record on, chapter by chapter, and looks after
// each whether the cluster is as the page says.

import { copyFile, symlink } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { removeFolder, root, temporaryFolder } from "../../harness/folders.ts";
import { blocksOf, prepareFolder, runBlocks } from "../../harness/page_session.ts";
import { Cluster, externalImage, helmMissing, type Namespace } from "../cluster.ts";
import { CHAPTERS } from "./chapters.ts";
import { makeConnectImage } from "./connect_image.ts";

const PAGE = "docs/deploy/kubernetes.md";
const IMAGE = "odradek-chart";
const CONNECT_IMAGE = "odradek-chart-connect";

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { cluster: { type: "string" } },
  });
  const missing = await helmMissing();
  if (missing !== undefined) throw new Error(missing);
  const chapters = CHAPTERS.filter(
    ({ title }) => positionals.length === 0 || positionals.includes(title),
  );
  await using cluster = await Cluster.start({ folder: values.cluster });
  await cluster.nodeImage(IMAGE);
  if (externalImage() === undefined) await makeConnectImage(cluster.imageFolder(CONNECT_IMAGE));
  await using space = await cluster.namespace(`${IMAGE}-${process.pid}`);
  const folder = await temporaryFolder("chart");
  try {
    const environment = await enter(space, folder, cluster);
    for (const { title, check } of chapters) {
      const beganMs = performance.now();
      await follow(title, { folder, space, environment });
      await check(space);
      console.log(`ok   ${title} (${((performance.now() - beganMs) / 1000).toFixed(0)} s)`);
    }
  } finally {
    await removeFolder(folder);
  }
}

/** What a reader has: a clone with the chart, the command, and a current namespace. */
async function enter(
  { name }: Namespace,
  folder: string,
  cluster: Cluster,
): Promise<Readonly<Record<string, string>>> {
  await prepareFolder(folder);
  await symlink(join(root, "charts"), join(folder, "charts"));
  const KUBECONFIG = join(folder, "kubeconfig");
  await copyFile(cluster.environment["KUBECONFIG"] as string, KUBECONFIG);
  const here = ["--kubeconfig", KUBECONFIG, "set-context", "--current", "--namespace", name];
  await cluster.run("kubectl", ["config", ...here]);
  process.env["PATH"] = cluster.environment["PATH"];
  return { KUBECONFIG };
}

async function follow(
  title: string,
  {
    folder,
    space,
    environment,
  }: {
    readonly folder: string;
    readonly space: Namespace;
    readonly environment: Readonly<Record<string, string>>;
  },
): Promise<void> {
  const replaced = new Map([
    ["registry.example.org/odradek", externalImage() ?? IMAGE],
    [".default.svc", `.${space.name}.svc`],
  ]);
  if (externalImage() === undefined) replaced.set("apache/kafka:4.4.0", CONNECT_IMAGE);
  const blocks = await blocksOf(PAGE, title);
  const { code, output, missing } = await runBlocks(blocks, { folder, replaced, environment });
  if (code === 0 && missing.length === 0) return;
  const pods = await space.kubectl(["get", "pods", "--output", "wide"]);
  const events = await space.kubectl(["get", "events", "--sort-by", ".lastTimestamp"]);
  const last = events.split("\n").slice(-15).join("\n");
  throw new Error(`${title}: exit ${code}, not printed: ${missing}\n${output}\n${pods}\n${last}`);
}

try {
  await main();
} catch (error) {
  console.error(`FAIL ${reason(error)}`);
  process.exitCode = 1;
}
