// Translates a configuration for bitnami/kafka, whose start scripts derive many keys from their own
// variables and from mounted files.

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { keysIn, variableOf } from "../prelude.mjs";
import { logDirs } from "../log_dirs.mjs";
import { readReferencedFile } from "../referenced_file.mjs";
import { propertiesFile, readSettings } from "../settings.mjs";
import { impliedSecurity } from "./bitnami_security.mjs";
import { isMounted } from "./mounted.mjs";
import { checkPrefixes, dialectOf } from "./prefixes.mjs";

/**
 * @typedef {import("./images.mjs").Environment} Environment
 * @typedef {import("./images.mjs").Start} Start
 */

const VOLUME = "/bitnami/kafka";
const CONFIG = "/opt/bitnami/kafka/config";
const INIT_SCRIPTS = "/docker-entrypoint-initdb.d";
/** In memory, and writable even on a read-only file system. */
const SCRAM_FILE = "/dev/shm/odradek-scram-users";

/** Variables of the scripts, which are not keys of Kafka. */
const SCRIPT_VARIABLES = [
  "TLS_(TYPE|TRUSTSTORE_FILE|(\\w+_)?CLIENT_AUTH)",
  "CERTIFICATE_PASSWORD",
  "CLIENT_(USERS|PASSWORDS|LISTENER_NAME|SASL_MECHANISM)",
  "(INTER_BROKER|CONTROLLER)_(USER|PASSWORD)",
  "MOUNTED_CONF_DIR|INITIAL_CONTROLLERS|SKIP_KRAFT_STORAGE_INIT",
].join("|");
const SCRIPT_VARIABLE = new RegExp(`^KAFKA_(${SCRIPT_VARIABLES})$`);
const FILE_VARIABLE = new RegExp(
  `^(KAFKA_(${SCRIPT_VARIABLES}|(KRAFT_)?CLUSTER_ID|OPTS|CFG_SASL_ENABLED_MECHANISMS))_FILE$`,
);
const COMMAND_VARIABLE = /^(?:KAFKA_)?(NODE_ID|BROKER_ID|CONTROLLER_QUORUM_VOTERS)_COMMAND$/;
const ALIASES = new Map([
  ["KAFKA_LOGS_DIRS", "KAFKA_CFG_LOG_DIRS"],
  ["KAFKA_SEGMENT_BYTES", "KAFKA_CFG_LOG_SEGMENT_BYTES"],
  ["KAFKA_MAX_MESSAGE_BYTES", "KAFKA_CFG_MESSAGE_MAX_BYTES"],
  ["KAFKA_BROKER_USER", "KAFKA_CLIENT_USERS"],
  ["KAFKA_BROKER_PASSWORD", "KAFKA_CLIENT_PASSWORDS"],
]);

/**
 * Returns other configurations unchanged. An explicit key takes precedence over an implied one.
 * @param {Start} start
 * @param {string} root
 * @returns {Start}
 */
export function translateBitnami(start, root) {
  const folders = [start.env["KAFKA_MOUNTED_CONF_DIR"] || `${VOLUME}/config`, CONFIG];
  /** @param {string} name */
  const find = (name) => folders.map((folder) => join(root, folder, name)).find(isMounted);
  const dialect = find(".") === undefined ? dialectOf(start.env) : "bitnami";
  checkPrefixes(start.env, dialect);
  if (dialect === "kafka") return start;

  const all = normalized(start.env);
  const jaas = find("kafka_jaas.conf");
  if (jaas)
    all["KAFKA_OPTS"] = `-Djava.security.auth.login.config=${jaas} ${all["KAFKA_OPTS"] ?? ""}`;
  const env = Object.fromEntries(
    Object.entries(all).filter(([name]) => !SCRIPT_VARIABLE.test(name)),
  );
  const file = propertiesFile(start.args) === undefined ? find("server.properties") : undefined;
  const args = file === undefined ? start.args : [file, ...start.args];
  const { values } = readSettings(args, env);
  const { settings, scramUsers, problems } =
    file === undefined
      ? impliedSecurity({ values, env: all, find, isAmbiguous: dialect === "ambiguous" })
      : { settings: new Map(), scramUsers: [], problems: conflictsWith(file, env) };
  const dirs = [`${VOLUME}/data`, "/var/lib/kafka/data"].map((dir) => join(root, dir));
  dirs.push(...logDirs(args, env));
  const isNew = !dirs.some((dir) => existsSync(`${dir}/meta.properties`));
  problems.push(...unsupportedVariables(all, isNew), ...pendingScripts(root));
  if (problems.length > 0) {
    const title = "Cannot start with this configuration of bitnami/kafka:";
    throw new Error([title, ...new Set(problems)].join("\n  "));
  }

  if (/^(true|yes|1)$/i.test(all["KAFKA_SKIP_KRAFT_STORAGE_INIT"] ?? "")) {
    settings.set("odradek.format.enable", "false");
  }
  const files = { ...start.files };
  if (scramUsers.length > 0) {
    files[join(root, SCRAM_FILE)] = scramUsers.join("\n");
    settings.set("odradek.format.scram.file", join(root, SCRAM_FILE));
  }
  return withImplied({ ...start, args, env, files }, settings, find);
}

/**
 * @param {Start} start
 * @param {Map<string, string>} implied
 * @param {(name: string) => string | undefined} find
 * @returns {Start}
 */
function withImplied(start, implied, find) {
  const env = { ...start.env };
  const settings = new Map(implied);
  const { values } = readSettings(start.args, env);
  for (const [key, text] of values) {
    settings.delete(key);
    // Bitnami copies the mounted folder to CONFIG, so paths may refer to the copy.
    const path = text.startsWith(`${CONFIG}/`) ? find(text.slice(CONFIG.length)) : undefined;
    if (path !== undefined && path !== text) settings.set(key, path);
  }
  for (const [key, text] of settings) env[variableOf(key)] = text;
  const shown = [...settings].map(([key, text]) =>
    key.endsWith(".auth") ? `${key}=${text}` : key,
  );
  const notes = shown.length === 0 ? [] : [`Set as in bitnami/kafka: ${shown.join(", ")}`];
  return { ...start, env, notes: [...start.notes, ...notes] };
}

/**
 * Resolves old names, NAME_FILE, and the listener names that contain an underscore.
 * @param {Environment} given
 */
function normalized(given) {
  const env = { ...given };
  for (const [name, text] of Object.entries(given)) {
    const fromFile = FILE_VARIABLE.exec(name)?.[1];
    const spelled = name.replace(/^(KAFKA_CFG_LISTENER_NAME_SASL)_(SSL|PLAINTEXT)_/, "$1__$2_");
    // For a listener named SASL, SSL_ begins the key.
    const isOfSasl = /_NAME_SASL_SSL_(CLIENT|KEY|TRUST|CIPHER|ENABLED|PROTOCOL|PRINC)/.test(name);
    const target = fromFile ?? ALIASES.get(name) ?? (isOfSasl ? name : spelled);
    if (target === name) continue;
    delete env[name];
    if (fromFile === undefined) env[target] = text;
    else if (text) env[target] = readVariableFile(name, text);
  }
  return env;
}

/** @param {string} name @param {string} path */
function readVariableFile(name, path) {
  const found = readReferencedFile(path, []);
  if ("problem" in found) throw new Error(`Cannot use ${name}=${path}: ${found.problem}`);
  return new TextDecoder().decode(found.bytes).replace(/[\r\n]+$/, "");
}

/**
 * With a mounted file, Bitnami ignores the variables, whereas a node would prefer them.
 * @param {string} file @param {Environment} env
 */
function conflictsWith(file, env) {
  const { values, isFileUnread } = readSettings([file], {});
  if (isFileUnread) return [];
  return keysIn(env)
    .filter(({ name }) => values.has(name) || !/^(odradek\..*|cluster\.id|log\.dirs)$/.test(name))
    .filter(({ name, text }) => values.get(name) !== text.trim())
    .map(
      ({ variable, name }) => `${variable} differs from ${file}: remove it, or set ${name} there`,
    );
}

/** @param {Environment} env @param {boolean} isNew */
function unsupportedVariables(env, isNew) {
  return Object.keys(env).flatMap((name) => {
    if (!env[name]) return [];
    const computed = COMMAND_VARIABLE.exec(name)?.[1];
    if (computed) return `${name} is not run: replace it with KAFKA_CFG_${computed}=<its output>`;
    if (name !== "KAFKA_INITIAL_CONTROLLERS" || !isNew) return [];
    return (
      `${name} cannot create a quorum: replace it with KAFKA_ODRADEK_FORMAT_QUORUM_ENABLE=true ` +
      "and KAFKA_CFG_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE=true, and list the controllers only in " +
      "KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS"
    );
  });
}

/** @param {string} root */
function pendingScripts(root) {
  const folder = join(root, INIT_SCRIPTS);
  if (!existsSync(folder) || existsSync(join(root, VOLUME, ".user_scripts_initialized"))) return [];
  return readdirSync(folder)
    .filter((name) => name.endsWith(".sh"))
    .map(
      (name) =>
        `${INIT_SCRIPTS}/${name} is not run: mount it as /${name}, and use the command ` +
        `bash -c ". /${name} && exec /run.sh"`,
    );
}
