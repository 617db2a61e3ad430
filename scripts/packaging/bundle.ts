// Joins the sources of the packages into a few files from which the `odradek` command starts: to
// find and compile a thousand modules takes a node longer than all else that it does at its start.
// What programs import stays as it was compiled, module by module.

import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { build, type BuildOptions, type Plugin } from "esbuild";
import { root, withSlashes } from "../checks/sources.ts";

const packages = join(root, "packages");
/** In the package of the command. */
const FOLDER = join("dist", "bundle");

/**
 * Modules with which a process, a thread or a job begins. Others make their addresses out of their
 * own, so each has a file at the place that it has among the sources.
 */
export const ENTRIES: readonly string[] = [
  "cli/main",
  "broker/reactors/job_worker",
  "log/compaction/compact_job",
  "log/opening/making",
  "log/opening/survey",
  "log/scrub/reindex_job",
  "log/scrub/verify_job",
  "node/http/registry/parser",
  "node/http/thread/main",
  "node/report/inspection/last_segment",
  "node/report/inspection/metadata_log",
  "node/report/inspection/process_report",
  "node/report/inspection/replicas",
  "node/tiered/main",
];

/**
 * The threads that every node has. Each gets one script with only the code that it can reach. Its
 * dynamic imports of our modules are evaluated on demand but read no file, so they also work after
 * an upgrade has replaced the package, or without a free file descriptor.
 */
const THREADS: readonly string[] = ["cli/node_main", "broker/main", "controller/main"];

/** The format that `cli/launcher/thread_script.mjs` runs. */
const THREAD_SCRIPT: BuildOptions = {
  format: "cjs",
  banner: { js: '(function (require, scriptUrl) { "use strict"; const module = {};' },
  footer: { js: "})" },
  define: { "import.meta.url": "scriptUrl" },
  supported: { "dynamic-import": false },
  // Each thread keeps its source in memory. Names stay, for stack traces.
  minifyWhitespace: true,
  lineLimit: 100,
};

/** Lets a test change a module while it is bundled. `file` is relative to the repository. */
export type SourceEdit = (file: string, source: string) => string;

/** Writes the files to where the launcher in `home` looks for them. */
export async function bundle(
  home: string = join(packages, "cli"),
  edit: SourceEdit = (_, source) => source,
): Promise<void> {
  const folder = join(home, FOLDER);
  await rm(folder, { recursive: true, force: true });
  const entryPoint = (entry: string) => ({
    in: join(packages, `${entry}.ts`),
    out: flatName(entry),
  });
  const common: BuildOptions = {
    outdir: folder,
    bundle: true,
    platform: "node",
    target: "node26",
    conditions: ["odradek"],
    // Libraries stay packages of their own, with their licences.
    external: [...(await libraries()), "#launcher/*"],
    logLevel: "warning",
    plugins: [ownAddresses(edit)],
  };
  await build({ ...common, entryPoints: ENTRIES.map(entryPoint), splitting: true, format: "esm" });
  const launcher = { in: join(packages, "base/texts/launcher.ts"), out: "launcher" };
  await build({ ...common, entryPoints: [launcher], format: "esm" });
  const entryPoints = THREADS.map(entryPoint);
  const { outputFiles } = await build({ ...common, ...THREAD_SCRIPT, entryPoints, write: false });
  for (const { path, text } of outputFiles) await writeFile(path, escapeNonAscii(text));
  await bundlePage(join(folder, "console", "web"));
  for (const entry of [...ENTRIES, ...THREADS]) {
    const stub = join(folder, `${entry}.js`);
    await mkdir(dirname(stub), { recursive: true });
    const target = `${withSlashes(relative(dirname(stub), folder))}/${flatName(entry)}.js`;
    const text = THREADS.includes(entry)
      ? 'import { runThreadScript } from "#launcher/thread_script.mjs";\n' +
        `runThreadScript(new URL("${target}", import.meta.url));\n`
      : `export * from "${target}";\n`;
    await writeFile(stub, text);
  }
}

/** esbuild does not escape regular expressions. One such character doubles a source's memory. */
function escapeNonAscii(source: string): string {
  const hex = (unit: string): string => unit.charCodeAt(0).toString(16).padStart(4, "0");
  return source.replace(/[\u0080-\uffff]/g, (unit) => `\\u${hex(unit)}`);
}

function flatName(entry: string): string {
  return entry.replaceAll("/", ".");
}

/** The console's page, where `console/server/assets.ts` looks for it. */
async function bundlePage(outdir: string): Promise<void> {
  await build({
    entryPoints: ["main.ts", "main.css", "icon.svg"].map((name) =>
      join(packages, "console", "web", name),
    ),
    outdir,
    bundle: true,
    minify: true,
    format: "esm",
    loader: { ".svg": "copy" },
    conditions: ["odradek"],
    external: ["preact"],
    logLevel: "warning",
  });
}

async function libraries(): Promise<readonly string[]> {
  const manifest = await readFile(join(root, "package.json"), "utf8");
  const { dependencies } = JSON.parse(manifest) as { readonly dependencies: object };
  return Object.keys(dependencies);
}

/** Keeps what a module takes for its address: all files of the bundle lie in one folder. */
const ownAddresses = (edit: SourceEdit): Plugin => ({
  name: "own addresses",
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]packages[\\/].*\.ts$/ }, async ({ path }) => {
      const original = await readFile(path, "utf8");
      const source = edit(withSlashes(relative(root, path)), original);
      if (source === original && !source.includes("import.meta.")) return undefined;
      const module = withSlashes(relative(packages, path)).replace(/\.ts$/, ".js");
      const address = `new URL("./${module}", import.meta.url).href`;
      const contents = source
        .replace(
          /import\.meta\.resolve\(`@odradek\/\$\{(\w+)\}`\)/g,
          (_, variable: string) => `new URL(\`./\${${variable}}/mod.js\`, import.meta.url).href`,
        )
        .replace(/(?<!, )import\.meta\.url/g, address);
      return { contents, loader: "ts" };
    });
  },
});

if (import.meta.main) {
  await bundle();
  console.log("bundled the command");
}
