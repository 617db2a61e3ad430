// A node loads nothing for features that are not in use, on any thread.
// Runs in test:full.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, root, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { LAUNCHER, startProcess } from "../../harness/processes.ts";

const test = suite("loaded modules");

const SOURCE_LAUNCHER = join(root, "packages/cli/launcher/odradek.mjs");
const LIBRARIES = ["@node-rs/crc32", "koffi", "msgpackr", "pino"];
const UNUSED = [
  /\/packages\/(console|registry|serdes|kafkajs|testing|tiered)\//,
  /\/packages\/(node\/tiered\/|broker\/reactors\/link\/storage_link)/,
  /\/packages\/(log\/tier|metadata\/backup)\//,
  /\/packages\/broker\/features\/(tiering|backup|restore)\/(?!load\.ts)/,
  // Failover holds are attached before the first replica opens, so they cannot wait for an import.
  /\/mirroring\/(?!load\.ts|failover_holds\.ts)/,
  /\/packages\/schemas\/(?!wire\.ts)/,
  /\/packages\/operations\/(?!groups\/(lag|record_times)\.ts|input_limits\.ts)/,
  /\/packages\/client\/(admin|consumer|groups|producer|queue)\//,
  /\/packages\/cli\/(program\.ts|commands\/(?!start\.ts))/,
  /\/security\/(tls\/(stores\/|handshake\.ts|material)|sasl\/(server\/offered|tokens\/signed))/,
  /\/packages\/node\/(metrics\/metrics|logging\/audit_file|report\/sections)\.ts/,
  /\/decide\/copies\//,
  /\/dist\/bundle\/chunk-/,
  /^node:(tls|https)$/,
];

/** A preloaded module that appends a line to the file for each module of each thread. */
function recorder(file: string): string {
  return `
    import { appendFileSync } from "node:fs";
    import { registerHooks } from "node:module";
    import { threadName } from "node:worker_threads";
    if (process.permission === undefined) {
      // This is the launcher. The node needs the permission to write the file.
      const { execve } = process;
      const flag = ${JSON.stringify(`--allow-fs-write=${file}`)};
      process.execve = (node, args, env) => execve(node, args.toSpliced(1, 0, flag), env);
    } else {
      // The hook that is registered last runs first, and the launcher's hook skips the others.
      const hooks = process.execArgv.find((arg) => arg.endsWith("/imports.mjs"));
      if (hooks) await import(hooks.slice("--import=".length));
      registerHooks({ load(url, context, next) {
        appendFileSync(${JSON.stringify(file)}, (threadName || "main") + " " + url + "\\n");
        return next(url, context);
      } });
    }`;
}

async function loadedModules(launcher: string): Promise<{ threads: string[]; urls: string[] }> {
  const [port, folder] = [await freePorts(3), await temporaryFolder("modules")];
  const [dataDir, file] = [join(folder, "data"), join(folder, "modules.txt")];
  const overrides = [
    "odradek.reactors=1",
    `odradek.metrics.listener=127.0.0.1:${port + 1}`,
    `odradek.console.listener=127.0.0.1:${port + 2}`,
  ];
  const preload = `data:text/javascript,${encodeURIComponent(recorder(file))}`;
  const NODE_OPTIONS = `--import=${preload}`;
  try {
    const environment = { NODE_OPTIONS };
    const node = await startProcess({ port, dataDir, launcher, overrides, environment });
    assert.is(await node.stop(), 0, node.output());
    const lines = (await readFile(file, "utf8")).trimEnd().split("\n");
    const column = (i: number) => [...new Set(lines.map((line) => line.split(" ")[i] ?? ""))];
    return { threads: column(0).sort(), urls: column(1) };
  } finally {
    await removeFolder(folder);
  }
}

for (const launcher of new Set([SOURCE_LAUNCHER, LAUNCHER])) {
  const kind = launcher === SOURCE_LAUNCHER ? "sources" : "bundle";
  test(`a node that runs from the ${kind} loads no unused feature`, async () => {
    const { threads, urls } = await loadedModules(launcher);
    assert.equal(threads, ["main", "quorum", "reactor-0"]);
    assert.ok(urls.some((url) => url.includes("/broker/main.")));
    const { dependencies } = JSON.parse(await readFile(join(root, "package.json"), "utf8"));
    const isLoaded = (name: string) => urls.some((url) => url.includes(`/node_modules/${name}/`));
    assert.equal(Object.keys(dependencies).filter(isLoaded), LIBRARIES);
    const unused = urls.filter((url) => UNUSED.some((pattern) => pattern.test(url)));
    assert.equal(unused, []);
  });
}

test.run();
