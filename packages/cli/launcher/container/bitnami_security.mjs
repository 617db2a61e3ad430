// The TLS and SASL settings that bitnami/kafka implies. Its public default passwords are not
// applied. Messages name variables, never their values.

import { readFileSync } from "node:fs";

/**
 * @typedef {object} Given
 * @property {ReadonlyMap<string, string>} values the explicit keys
 * @property {import("./images.mjs").Environment} env
 * @property {(name: string) => string | undefined} find the path of a mounted configuration file
 * @property {boolean} isAmbiguous whether the variables would also suit another image
 *
 * @typedef {{ settings: Map<string, string>, scramUsers: string[], problems: string[] }} Implied
 * @typedef {Given & Implied} Translation
 * @typedef {{ name: string, protocol: string }} Listener the name is in lower case
 * @typedef {[name: string, password: string]} User
 */

const MODULES = "org.apache.kafka.common.security";
const MECHANISMS = "sasl.enabled.mechanisms";
const DEFAULT_MECHANISMS = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512";
/** The variables with names and passwords, and the default name. */
const ACCOUNTS = /** @type {const} */ ({
  client: ["KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "user"],
  "inter.broker": ["KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD", "user"],
  controller: ["KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD", "controller_user"],
});

/** @param {Given} given @returns {Implied} */
export function impliedSecurity(given) {
  /** @type {Translation} */
  const translation = { ...given, settings: new Map(), scramUsers: [], problems: [] };
  const listeners = listenersOf(given.values);
  const secured = listeners.filter(({ protocol }) => protocol.endsWith("ssl"));
  if (secured.length > 0) {
    addStores(translation);
    addClientAuth(translation, secured);
  }
  for (const listener of listeners) {
    if (listener.protocol.startsWith("sasl_")) addSasl(translation, listener);
  }
  const { settings, scramUsers, problems } = translation;
  return { settings, scramUsers: [...new Set(scramUsers)], problems };
}

/**
 * Includes the controller listener, to which a broker only connects.
 * @param {Given["values"]} values
 * @returns {Listener[]}
 */
function listenersOf(values) {
  /** @param {string} key */
  const entries = (key) => listOf(values.get(key)?.toLowerCase()).map((one) => one.split(":"));
  const protocols = new Map(entries("listener.security.protocol.map").map(([a, b]) => [a, b]));
  const keys = ["listeners", "advertised.listeners", "controller.listener.names"];
  const names = new Set(keys.flatMap(entries).map(([name = ""]) => name));
  return [...names].map((name) => ({ name, protocol: protocols.get(name) ?? name }));
}

/** @param {Translation} translation */
function addStores({ values, env, find, settings, problems }) {
  const type = (env["KAFKA_TLS_TYPE"] || "JKS").toUpperCase();
  if (type !== "JKS" && type !== "PEM") problems.push("KAFKA_TLS_TYPE must be JKS or PEM");
  const password = env["KAFKA_CERTIFICATE_PASSWORD"];
  if (password) settings.set("ssl.key.password", password);
  for (const store of ["keystore", "truststore"]) {
    const isPem = (values.get(`ssl.${store}.type`) ?? type) === "PEM";
    if (isPem) settings.set(`ssl.${store}.type`, "PEM");
    else if (password) settings.set(`ssl.${store}.password`, password);
    const named = store === "truststore" && env["KAFKA_TLS_TRUSTSTORE_FILE"];
    const path = named || find(`certs/kafka.${store}.${isPem ? "pem" : "jks"}`);
    if (path === undefined || hasStore(values, `ssl.${store}`)) continue;
    const key = isPem && store === "keystore" && find("certs/kafka.keystore.key");
    if (key) {
      settings.set("ssl.keystore.key", readPem(key, "CERTIFICATE"));
      settings.set("ssl.keystore.certificate.chain", readPem(path, "PRIVATE KEY"));
    } else settings.set(`ssl.${store}.location`, path);
  }
}

/**
 * Either file of a keystore may also contain the other's blocks.
 * @param {string} path @param {string} omitted the label of those
 */
function readPem(path, omitted) {
  const block = new RegExp(`-----BEGIN ([A-Z ]*${omitted})-----.*?-----END \\1-----`, "gs");
  return readFileSync(path, "utf8").replace(block, "");
}

/** @param {Given["values"]} values @param {string} store */
function hasStore(values, store) {
  return ["location", "key", "certificates"].some((part) => values.has(`${store}.${part}`));
}

/** @param {Translation} translation @param {Listener[]} listeners */
function addClientAuth({ values, env, settings, problems, isAmbiguous }, listeners) {
  const general = env["KAFKA_TLS_CLIENT_AUTH"] || values.get("ssl.client.auth");
  settings.set("ssl.client.auth", general || "required");
  for (const { name, protocol } of listeners) {
    const prefix = `listener.name.${name}.ssl`;
    const own = env[`KAFKA_TLS_${name.toUpperCase()}_CLIENT_AUTH`];
    if (own) settings.set(`${prefix}.client.auth`, own);
    const all = new Map([...settings, ...values]);
    const ofListener = all.get(`${prefix}.client.auth`);
    const effective = ofListener ?? (protocol === "ssl" ? all.get("ssl.client.auth") : "none");
    if (!/^(required|requested)$/i.test(effective ?? "")) continue;
    if (isAmbiguous && !general && !ofListener) {
      problems.push(
        "The variables also suit images that require no client certificates by default: set " +
          "KAFKA_TLS_CLIENT_AUTH to required or none",
      );
    }
    // Without a truststore, a certificate of any public CA would be accepted.
    if (hasStore(all, "ssl.truststore") || hasStore(all, `${prefix}.truststore`)) continue;
    problems.push(
      `Client certificates are ${effective}, but there is no truststore: set ` +
        "KAFKA_TLS_TRUSTSTORE_FILE, or KAFKA_TLS_CLIENT_AUTH=none",
    );
  }
}

/** @param {Translation} translation @param {Listener} listener */
function addSasl(translation, { name }) {
  const { values, env, settings, scramUsers } = translation;
  const prefix = `listener.name.${name}`;
  const role = roleOf(values, name);
  const outbound = values.get(`sasl.mechanism.${role}.protocol`);
  const hasJaasFile = Object.values(env).some((text) => text?.includes("auth.login.config="));
  const mechanisms = mechanismsOf(translation, prefix, role === "controller" && outbound);
  for (const mechanism of mechanisms.filter((one) => /^(PLAIN|SCRAM-.*)$/.test(one))) {
    const key = `${prefix}.${mechanism.toLowerCase()}.sasl.jaas.config`;
    const isRequired = !hasJaasFile && !values.has(key);
    const own = mechanism === outbound ? usersOf(translation, role, isRequired) : [];
    const clients =
      role === "controller" ? [] : usersOf(translation, "client", isRequired && role === "client");
    const users = [...new Map([...clients, ...own])];
    const options = own.map(
      ([user, secret]) => `username=${quote(user)} password=${quote(secret)}`,
    );
    for (const [user, secret] of users) {
      if (mechanism === "PLAIN") options.push(`user_${user}=${quote(secret)}`);
      else scramUsers.push(`${mechanism}=[name=${user},password="${secret}",verbatim=true]`);
    }
    const module = mechanism === "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    if (isRequired)
      settings.set(key, `${[`${MODULES}.${module} required`, ...options].join(" ")};`);
  }
}

/**
 * @param {Translation} translation
 * @param {string} prefix
 * @param {string | false | undefined} only the mechanism of a controller listener
 */
function mechanismsOf({ values, settings }, prefix, only) {
  const key = `${prefix}.${MECHANISMS}`;
  const usesKerberos = [...values.keys()].some((one) => /kerberos|gssapi/.test(one));
  const general = values.get(MECHANISMS) ?? (usesKerberos ? "GSSAPI" : DEFAULT_MECHANISMS);
  const mechanisms = values.get(key) ?? (only || general);
  if (!values.has(key)) settings.set(only ? key : MECHANISMS, mechanisms);
  return listOf(mechanisms);
}

/** @param {Given["values"]} values @param {string} listener @returns {keyof typeof ACCOUNTS} */
function roleOf(values, listener) {
  /** @param {string} key */
  const isIn = (key) => listOf(values.get(key)?.toLowerCase()).includes(listener);
  if (isIn("controller.listener.names")) return "controller";
  const isInterBroker =
    isIn("inter.broker.listener.name") || isIn("security.inter.broker.protocol");
  return isInterBroker ? "inter.broker" : "client";
}

/**
 * @param {Translation} translation
 * @param {keyof typeof ACCOUNTS} role
 * @param {boolean} isRequired
 * @returns {User[]}
 */
function usersOf({ env, problems }, role, isRequired) {
  const [usersName, passwordsName, defaultUser] = ACCOUNTS[role];
  const text = env[passwordsName];
  if (!text) {
    const remedy = `set ${passwordsName}=bitnami to keep that image's public default`;
    if (isRequired) problems.push(`${passwordsName} is not set: choose a password, or ${remedy}`);
    return [];
  }
  const names = listOf(env[usersName] || defaultUser);
  const passwords = role === "client" ? listOf(text) : [text];
  if (names.length !== passwords.length) {
    problems.push(`${passwordsName} must have one password for each name in ${usersName}`);
  }
  return names.map((name, i) => [name, passwords[i] ?? ""]);
}

function listOf(text = "") {
  return text.split(/[,;\s]+/).filter((entry) => entry !== "");
}

/** @param {string} text */
function quote(text) {
  return `"${text.replaceAll(/["\\]/g, "\\$&")}"`;
}
