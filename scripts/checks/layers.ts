// Holds the arrows of the architecture: which package may import which, where a library may be
// used, and that nothing but the drivers of the ports touches clocks, chance, files and threads.

import { posix } from "node:path";
import { checkBrokerFolders, checkCircles, checkTestFolders } from "./circles.ts";
import { importsOf, report, type Source, sources, withoutComments } from "./sources.ts";

const PACKAGES: Readonly<Record<string, readonly string[]>> = {
  base: [],
  protocol: ["base"],
  network: ["base", "protocol"],
  native: ["base", "protocol"],
  log: ["base", "protocol", "native"],
  tiered: ["base", "protocol", "native", "log"],
  raft: ["base"],
  metadata: ["base", "protocol"],
  schemas: ["base"],
  controller: ["base", "protocol", "network", "native", "log", "raft", "metadata"],
  broker: ["base", "protocol", "network", "native", "log", "metadata", "schemas", "tiered"],
  client: ["base", "protocol", "network"],
  kafkajs: ["base", "protocol", "network", "client"],
  serdes: ["base", "schemas", "client"],
  streams: ["base", "client"],
  operations: ["base", "protocol", "network", "metadata", "client"],
  http: ["base", "network", "client"],
  registry: ["base", "protocol", "network", "http", "schemas"],
  console: ["base", "protocol", "network", "metadata", "client", "operations", "http", "serdes"],
  node: [
    "base",
    "protocol",
    "network",
    "native",
    "log",
    "metadata",
    "controller",
    "broker",
    "client",
    "operations",
    "http",
    "registry",
    "console",
    "serdes",
    "tiered",
  ],
  cli: [
    "base",
    "protocol",
    "network",
    "native",
    "log",
    "metadata",
    "controller",
    "client",
    "operations",
    "node",
    "schemas",
    "serdes",
    "testing",
    "tiered",
  ],
  testing: [
    "base",
    "protocol",
    "network",
    "log",
    "metadata",
    "broker",
    "client",
    "http",
    "registry",
    "node",
  ],
};

/**
 * Packages that use only the client's declared entries. The node and the CLI load single modules.
 */
const USE_CLIENT_ENTRIES = ["kafkajs", "serdes", "streams", "testing"];
const DEEP_CLIENT_IMPORT = /^@odradek\/client\/(?!internal$|testing\/)/;

/** Where a library of npm may be imported: a prefix of the path, or a pattern. */
const LIBRARIES: Readonly<Record<string, readonly RegExp[]>> = {
  "msgpackr": [/^packages\/broker\/reactors\/ring\/packed\.ts$/],
  "jose": [/^packages\/network\/security\/sasl\/tokens\/signed\.ts$/],
  "@aws-sdk/client-s3": [/^packages\/tiered\/objects\//],
  "koffi": [/^packages\/native\//],
  "piscina": [/^packages\/broker\/reactors\/jobs\.ts$/],
  "prom-client": [/\/metrics\.ts$/],
  "pino": [/^packages\/network\/logging\.ts$/],
  "@node-rs/crc32": [/^packages\/protocol\/wire\/crc32c\.ts$/],
  "snappy": [/^packages\/protocol\/records\/libraries\.ts$/],
  "lz4-napi": [/^packages\/protocol\/records\/libraries\.ts$/],
  "uvu/assert": [/^packages\/[a-z]+\/testing\//],
  "openid-client": [/^packages\/console\/server\/oidc\/provider\.ts$/],
  "preact": [/^packages\/console\/web\//],
  "preact/hooks": [/^packages\/console\/web\//],
  "commander": [/^packages\/cli\//],
  "@zip.js/zip.js/index-native.js": [/^packages\/cli\/report\/(archive|report_files)\.ts$/],
  "yaml": [/^packages\/cli\/report\/(kubernetes|redaction)\//, /^packages\/operations\/apply\//],
  ...Object.fromEntries(
    ["", "/reflect", "/txtpb", "/wire", "/wkt"].map((entry) => [
      `@bufbuild/protobuf${entry}`,
      [/^packages\/(schemas|serdes)\/protobuf\//, /^packages\/node\/client_metrics\/otlp\.ts$/],
    ]),
  ),
  ...Object.fromEntries(
    ["ajv", "ajv/dist/2019.js", "ajv/dist/2020.js", "ajv-draft-04"].map((entry) => [
      entry,
      [/^packages\/schemas\/json_schema\/drafts\.ts$/],
    ]),
  ),
  "@cfworker/json-schema": [/^packages\/serdes\/json_schema\/interpreter\.ts$/],
  "csv-parse/sync": [/^packages\/cli\/input\/csv\.ts$/],
  "jsonc-parser": [/^packages\/cli\/input\/json_syntax\.ts$/],
  "asn1js": [/^packages\/cli\/certificates\/issue\.ts$/],
  "pkijs": [/^packages\/cli\/certificates\/issue\.ts$/],
};

/** Folders and files that are pure: no Node, no logging, no threads. */
const PURE = [
  /^packages\/(base|raft|metadata|schemas)\//,
  /\/decide\//,
  /^packages\/broker\/(groups|transactions)\//,
];

/** The drivers of the five ports. */
const DRIVERS: readonly RegExp[] = [
  /^packages\/base\/(clock|random)\.ts$/,
  /^packages\/native\//,
  /^packages\/log\/disk\//,
  /^packages\/tiered\/objects\/folder\.ts$/,
  /^packages\/network\/(transport|message_ports|log_output)\.ts$/,
  /^packages\/network\/sockets\/(accept_pacer|(tcp|tls)_socket|sliced_stream|slice_queue)\.ts$/,
  /^packages\/network\/report\/kept_log(_sink)?\.ts$/,
  /^packages\/network\/output\//,
  /^packages\/http\/server\//,
  /^packages\/kafkajs\/(connection\/transport|types\/kafka)\.ts$/,
  /^packages\/network\/security\/tls\/(alert|handshake|material|peer_check|tls_stream)\.ts$/,
  /^packages\/network\/security\/tls\/(validation\/trial_handshake|trust\/node_client)\.ts$/,
  /^packages\/broker\/reactors\/(jobs|calls|link\/storage_link)\.ts$/,
  /^packages\/(broker|controller)\/main\.ts$/,
  /^packages\/protocol\/records\/compression\.ts$/,
  /^packages\/(node|cli|testing)\//,
  /^packages\/operations\/dead_letters\/resent_offsets\.ts$/,
  /^packages\/streams\/storage\/sqlite\.ts$/,
  // These use only zlib's CRC-32, which is pure.
  /^packages\/streams\/(storage\/checksum|engine\/partitioners)\.ts$/,
  // The console's page runs in a browser.
  /^packages\/console\/(web\/|server\/assets\.ts$)/,
  // The simulated drivers, and what tests need around them.
  /^packages\/[a-z]+\/testing\//,
];

/** What only a driver may touch. */
const PORTED: readonly (readonly [RegExp, string])[] = [
  [/\bDate\.now\b|\bnew Date\(\)/, "the wall clock"],
  [/\bperformance\.now\b/, "the monotonic clock"],
  [/\bset(Timeout|Interval|Immediate)\(/, "timers"],
  [/\bMath\.random\b|\bcrypto\.(random|getRandom)/, "chance"],
  [
    /from "node:(fs|fs\/promises|net|tls|worker_threads|zlib|dgram|child_process)"/,
    "the system",
  ],
];

/** The only files that may serve or send HTTP requests. */
const HTTP_DRIVERS: readonly RegExp[] = [
  /^packages\/http\/server\//,
  /^packages\/node\/metrics\/http\.ts$/,
  /^packages\/network\/security\/sasl\/(client\/token_endpoint|tokens\/read_url)\.ts$/,
  /^packages\/serdes\/registry\/transport\.ts$/,
  /^packages\/cli\/flags\/kubernetes\.ts$/,
  /^packages\/console\/(web\/lib\/api|server\/oidc\/provider)\.ts$/,
  /^packages\/[a-z]+\/testing\//,
];
/** Node's HTTP modules, or a call of the global `fetch`. Many methods are named `fetch` too. */
const HTTP =
  /"node:(https?|http2)"|\bglobalThis\.fetch\b|(\b(await|return|void)|[=(,?:]|=>) ?fetch\(/;

const PAGE = "packages/console/web/";
const MARKUP = /(inner|outer|insertAdjacent)HTML|\beval\(|new Function\b/i;

export function checkSource({ path, text }: Source): string[] {
  if (path.endsWith("_test.ts")) return [];
  const code = withoutComments(text);
  const problems = [...checkImports(path, code), ...checkPorts(path, code)];
  if (path.startsWith(PAGE)) problems.push(...checkPage(path, code));
  if (HTTP.test(code) && !HTTP_DRIVERS.some((driver) => driver.test(path))) {
    problems.push(`${path}: uses HTTP outside the HTTP drivers`);
  }
  return problems;
}

function checkImports(path: string, code: string): string[] {
  const problems: string[] = [];
  const owner = path.split("/")[1] ?? "";
  for (const target of importsOf(code)) {
    const sibling = /^@odradek\/([^/]+)/.exec(target)?.[1];
    if (sibling !== undefined) {
      if (!PACKAGES[owner]?.includes(sibling)) {
        problems.push(`${path}: may not import ${target}`);
      } else if (USE_CLIENT_ENTRIES.includes(owner) && DEEP_CLIENT_IMPORT.test(target)) {
        problems.push(`${path}: imports ${target}; use @odradek/client/internal`);
      }
    } else if (target.startsWith("node:")) {
      if (PURE.some((pure) => pure.test(path))) {
        problems.push(`${path}: is pure, imports ${target}`);
      }
    } else if (!target.startsWith(".")) {
      const allowed = LIBRARIES[target];
      if (allowed === undefined) {
        problems.push(`${path}: ${target} is no library of this project`);
      } else if (!allowed.some((place) => place.test(path))) {
        problems.push(`${path}: ${target} has its own place, this is none`);
      }
    } else if (
      target.split("/").filter((part) => part === "..").length >
        path.split("/").length - 3
    ) {
      problems.push(`${path}: reaches out of its package with ${target}`);
    }
  }
  return problems;
}

/** The page is served file by file, and shows strings that any client can choose. */
function checkPage(path: string, code: string): string[] {
  const problems = MARKUP.test(code) ? [`${path}: turns a string into markup or code`] : [];
  for (const [, target = ""] of code.matchAll(/^import (?!type )[^"]*"([^"]+)"/gm)) {
    const isInside = target.startsWith(".") && posix.join(path, "..", target).startsWith(PAGE);
    if (!isInside && !target.startsWith("preact") && target !== "@odradek/base/texts/units") {
      problems.push(`${path}: a browser cannot load ${target}; use \`import type\``);
    }
  }
  return problems;
}

function checkPorts(path: string, code: string): string[] {
  if (DRIVERS.some((driver) => driver.test(path))) return [];
  return PORTED.filter(([pattern]) => pattern.test(code))
    .map(([, what]) => `${path}: uses ${what} past the ports`);
}

if (import.meta.main) {
  const folders = ["packages", "scripts", "test"];
  const all = (await Promise.all(folders.map((folder) => sources(folder, [".ts", ".mjs"])))).flat();
  const ofPackages = all.filter(({ path }) => /^packages\/.*\.ts$/.test(path));
  const cycles = [...checkCircles(all), ...checkTestFolders(all), ...checkBrokerFolders(all)];
  report("layers", [...ofPackages.flatMap(checkSource), ...cycles]);
}
