// Bitnami reads KAFKA_CFG_*, the other images KAFKA_*, and a node reads both. A leftover variable
// that the former image ignored must not begin to delete records or to change who has access.

import { keyOf } from "../prelude.mjs";

/**
 * @typedef {import("./images.mjs").Environment} Environment
 * @typedef {"bitnami" | "kafka" | "ambiguous"} Dialect
 */

const CFG = "KAFKA_CFG_";
const IDENTITY = /^KAFKA_CFG_(NODE_ID|PROCESS_ROLES|LISTENERS|CONTROLLER_LISTENER_NAMES)$/;
const DELETING = /retention\.(ms|minutes|hours|bytes)$|cleanup\.policy$|^unclean\.|^min\.insync\./;
const GUARDING = /^(allow\.everyone|super\.users|authorizer\.)|(^|\.)(ssl|sasl|principal)\./;
/** Bitnami reads these with either prefix. */
const ALIASED = ["KAFKA_LOG_RETENTION_HOURS", "KAFKA_LOG_RETENTION_BYTES"];

/**
 * The image for which the variables were written. Each needs the controller listener's name with
 * its own prefix.
 * @param {Environment} env
 * @returns {Dialect}
 */
export function dialectOf(env) {
  if (!Object.keys(env).some((name) => IDENTITY.test(name))) return "kafka";
  return env["KAFKA_CONTROLLER_LISTENER_NAMES"] === undefined ? "bitnami" : "ambiguous";
}

/**
 * Throws regardless of the data, so that a restart cannot fail where the first start succeeded.
 * @param {Environment} env
 * @param {Dialect} dialect
 */
export function checkPrefixes(env, dialect) {
  const names = Object.keys(env).filter((name) =>
    /^KAFKA_(?!TLS_|ODRADEK_|CLIENT_SASL_MECHANISM)/.test(name),
  );
  if (!names.some((name) => name.startsWith(CFG))) return;
  const lines = names.flatMap((name) => {
    const hasCfg = name.startsWith(CFG);
    const twin = hasCfg ? name.replace(CFG, "KAFKA_") : name.replace("KAFKA_", CFG);
    const wasRead = dialect === (hasCfg ? "bitnami" : "kafka") || ALIASED.includes(name);
    const hasEffect = hasCfg ? env[twin] === undefined : env[twin] !== env[name];
    // The checks of the volumes recommend KAFKA_LOG_DIRS, and guard its effect.
    const overrides = dialect === "bitnami" && twin in env && name !== "KAFKA_LOG_DIRS";
    const isRisky = overrides || DELETING.test(keyOf(name)) || GUARDING.test(keyOf(name));
    return !wasRead && hasEffect && isRisky
      ? `${name}: remove it, or set ${twin} to its value`
      : [];
  });
  if (lines.length === 0) return;
  const title =
    "Cannot start with variables that the former image may have ignored, and that can delete " +
    "records, change access or override others:";
  throw new Error([title, ...lines].join("\n  "));
}
