// odradek health: asks a node whether it lives, or serves. A container asks every few seconds, so
// the launcher does it itself: nothing of the program is loaded, and no second Node is started.

import { connect } from "node:net";
import { accessSync, constants } from "./fs.mjs";
import { readSettings } from "./settings.mjs";

const KEY = "odradek.metrics.listener";
/** Metrics and health are served by TLS if it is set. */
const TLS_KEY = "odradek.metrics.tls.file";
const PORT = 9404;
const THIS_MACHINE = "127.0.0.1";
/** Of a listener on all interfaces. */
const ANY_HOST = ["", "0.0.0.0", "::"];
/** The errors of a host whose loopback interface has only IPv6. */
const NO_IPV4 = ["ENETUNREACH", "EADDRNOTAVAIL", "EAFNOSUPPORT"];
const ANSWER_MS_MAX = 5000;

/**
 * @typedef {{ host: string, port: number, isSecure: boolean }} Address
 * @typedef {{ isLive: boolean, url?: string, properties?: string }} HealthFlags
 * @typedef {{ node?: number, addresses?: string[], warnings?: string[] }} Details
 * @typedef {Details & { reasons: string[] }} Health `node/metrics`
 */

/**
 * Undefined: something else is asked for, help for one, or is wrong; the program says what.
 * @param {string[]} args what follows `health`
 * @returns {HealthFlags | undefined}
 */
export function readHealthFlags(args) {
  const [flag = "", ...rest] = args;
  if (flag !== "--live" && flag !== "--ready") return readPlace(args, false);
  return readPlace(rest, flag === "--live");
}

/**
 * @param {string[]} args
 * @param {boolean} isLive
 * @returns {HealthFlags | undefined}
 */
function readPlace(args, isLive) {
  const [first, second] = args;
  if (first === undefined) return { isLive };
  if (first === "--url" && second !== undefined && args.length === 2) {
    return { isLive, url: second };
  }
  if (args.length > 1 || first.startsWith("-")) return undefined;
  return { isLive, properties: first };
}

/**
 * One line, and whether the node is well. Never rejects.
 * @param {HealthFlags} flags
 * @param {Record<string, string | undefined>} env
 * @returns {Promise<{ isWell: boolean, line: string }>}
 */
export async function askHealth({ isLive, url, properties }, env) {
  const target = url === undefined ? configured(properties, env) : { text: url, node: undefined };
  if ("problem" in target) {
    return { isWell: false, line: `${target.problem}; use --url host:port to name the address` };
  }
  const { text, node: meant } = target;
  if (text === "") return { isWell: false, line: `Health endpoint disabled: ${KEY} is empty` };
  const address = addressOf(text);
  const what = isLive ? "alive" : "ready";
  if (address === undefined) {
    return { isWell: false, line: `Invalid address "${text}": expected host:port` };
  }
  try {
    const path = isLive ? "/livez" : "/readyz";
    const answer = await get(address, path).catch((error) => {
      if (address.host !== THIS_MACHINE || !NO_IPV4.includes(error.code)) throw error;
      return get({ ...address, host: "::1" }, path);
    });
    const { isWell, why, node, addresses = [], warnings = [] } = read(answer);
    if (node !== undefined && meant !== undefined && String(node) !== meant) {
      const remedy = `give each node its own ${KEY}`;
      const line = `not ${what}: node ${node} responds at ${text}, not node ${meant}; ${remedy}`;
      return { isWell: false, line };
    }
    const who = node === undefined ? [] : [`node ${node} at ${addresses.join(", ")}`];
    const line = [isWell ? what : `not ${what}`, ...who, ...(isWell ? [] : [why])].join(": ");
    return { isWell, line: [line, ...warnings].join("; warning: ") };
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const remedy = url === undefined ? "; use --url host:port to query another address" : "";
    return { isWell: false, line: `not ${what}: no response from ${text}: ${why}${remedy}` };
  }
}

/**
 * The address to query, and the node's id if it is known. A named file must be readable, because
 * another node may have the default address.
 * @param {string | undefined} properties
 * @param {Record<string, string | undefined>} env
 * @returns {{ text: string, node: string | undefined } | { problem: string }}
 */
function configured(properties, env) {
  const args = properties === undefined ? [] : [properties];
  const { values, isFileUnread, problem } = readSettings(args, env);
  if (properties !== undefined && isFileUnread) {
    return { problem: problem ?? `Cannot read "${properties}": ${whyUnread(properties)}` };
  }
  const text = values.get(KEY) ?? `${THIS_MACHINE}:${PORT}`;
  const isSecure = (values.get(TLS_KEY) ?? "") !== "" && text !== "";
  return { text: isSecure ? `https://${text}` : text, node: values.get("node.id") };
}

/** @param {string} path */
function whyUnread(path) {
  try {
    accessSync(path, constants.R_OK);
    return "it is not a regular file";
  } catch (error) {
    const { code } = /** @type {NodeJS.ErrnoException} */ (error);
    if (code === "ENOENT") return "no such file or directory";
    return code === "EACCES" ? "permission denied" : String(code);
  }
}

/**
 * @param {string} text `host:port`, with or without `http://` or `https://`
 * @returns {Address | undefined}
 */
function addressOf(text) {
  const match = /^(?:http(s?):\/\/)?(?:\[([0-9a-fA-F:.%]+)\]|([^\s:/[\]]*)):(\d+)\/?$/.exec(text);
  if (match === null) return undefined;
  const host = match[2] ?? match[3] ?? "";
  return {
    host: ANY_HOST.includes(host) ? THIS_MACHINE : host,
    port: Number(match[4]),
    isSecure: match[1] === "s",
  };
}

/**
 * By hand: Node's own client takes longer to load than the node to answer. HTTP 1.0 has no chunks.
 * @param {Address} address
 * @param {string} path
 * @returns {Promise<string>}
 */
async function get({ host, port, isSecure }, path) {
  // The certificate is not checked: nothing secret is sent, and it names the host that clients use.
  const socket = isSecure
    ? (await import("node:tls")).connect({ host, port, rejectUnauthorized: false })
    : connect({ host, port });
  return await new Promise((resolve, reject) => {
    let text = "";
    const timer = setTimeout(() => {
      socket.destroy(new Error(`timed out after ${ANSWER_MS_MAX / 1000} s`));
    }, ANSWER_MS_MAX);
    socket.setEncoding("utf8");
    socket.on(isSecure ? "secureConnect" : "connect", () => {
      const name = host.includes(":") ? `[${host}]` : host;
      socket.write(`GET ${path} HTTP/1.0\r\nHost: ${name}\r\n\r\n`);
    });
    socket.on("data", (part) => (text += part));
    socket.on("end", () => resolve(text));
    socket.on("error", reject);
    socket.on("close", () => clearTimeout(timer));
  });
}

/**
 * @param {string} answer
 * @returns {Details & { isWell: boolean, why: string }}
 */
function read(answer) {
  const status = /^HTTP\/1\.\d (\d+)/.exec(answer)?.[1];
  const body = answer.slice(answer.indexOf("\r\n\r\n") + 4);
  if ((status !== "200" && status !== "503") || !body.startsWith('{"status":')) {
    const what = status === undefined ? "not HTTP" : `HTTP status ${status}`;
    return { isWell: false, why: `the response is not from an Odradek health endpoint (${what})` };
  }
  const { reasons, ...who } = /** @type {Health} */ (JSON.parse(body));
  return { ...who, isWell: status === "200", why: reasons.join("; ") };
}
