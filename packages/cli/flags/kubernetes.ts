// Reads secrets and config maps to which a configuration refers, with the service account of the
// pod. Variables may name another token or authority, as for Strimzi's Java provider.

import type { IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { reason } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode";
import type {
  ResourceContent,
  ReadResource,
  ReferencedResource,
} from "@odradek/base/texts/resources";
import { readText } from "./text_file.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";
/** The API server stores no larger resources. */
const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
const ANSWER_MS_MAX = 5000;
/** In a pod that has just begun, the way to the API server may not be open yet. */
const ATTEMPTS = 10;
const PAUSE_MS = 500;

/** Asks for each resource once. Never rejects: a reference is refused with the reason. */
export async function readResources(
  resources: readonly ReferencedResource[],
  environment: Environment,
): Promise<ReadResource> {
  const wanted = new Map(resources.map((one) => [`${one.kind} ${one.path}`, one]));
  const held = new Map(
    await Promise.all(
      [...wanted].map(async ([name, one]) => [name, await read(one, environment)] as const),
    ),
  );
  return ({ kind, path }) => held.get(`${kind} ${path}`) ?? { problem: "it was not loaded" };
}

async function read(
  { kind, path }: ReferencedResource,
  environment: Environment,
): Promise<ResourceContent> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await ask({ kind, path }, environment);
    } catch (error) {
      if (error instanceof Final || attempt === ATTEMPTS) return { problem: reason(error) };
      await sleep(PAUSE_MS);
    }
  }
}

/** Asking again would not help. */
class Final extends Error {}

async function ask(
  { kind, path }: ReferencedResource,
  environment: Environment,
): Promise<ResourceContent> {
  const host = environment["KUBERNETES_SERVICE_HOST"];
  const port = environment["KUBERNETES_SERVICE_PORT"];
  if (!host || !port) {
    const why = "not running in a Kubernetes pod (KUBERNETES_SERVICE_HOST is not set)";
    throw new Final(`${why}; refer to a file instead`);
  }
  const [token, ca] = await Promise.all([
    readAccount(environment["KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN"] ?? `${ACCOUNT}/token`),
    readAccount(environment["KUBERNETES_CERTS_CA_FILE"] ?? `${ACCOUNT}/ca.crt`),
  ]);
  const [namespace, name] = path.includes("/")
    ? path.split("/")
    : [await readAccount(`${ACCOUNT}/namespace`), path];
  const { status, text } = await get({
    host,
    port,
    path: `/api/v1/namespaces/${namespace}/${kind}/${name}`,
    ca,
    headers: { authorization: `Bearer ${token}`, accept: "application/json" },
  });
  switch (status) {
    case 200:
      return { data: dataOf(kind, text) };
    case 401:
    case 403:
      throw new Final(
        `the pod's service account is not authorized to get it from ${kind} (HTTP ${status})`,
      );
    case 404:
      throw new Final(`${name} not found in the ${kind} of namespace ${namespace}`);
    default:
      throw new Error(`the Kubernetes API server returned HTTP ${status}`);
  }
}

async function readAccount(path: string): Promise<string> {
  try {
    return (await readText(path)).trim();
  } catch (error) {
    throw new Final(`cannot read the pod's service account: ${reason(error)}`);
  }
}

interface ApiRequest {
  readonly host: string;
  readonly port: string;
  readonly path: string;
  readonly ca: string;
  readonly headers: Readonly<Record<string, string>>;
}

function get(request: ApiRequest): Promise<{ readonly status: number; readonly text: string }> {
  // Only who refers to Kubernetes needs the module, which takes 50 ms to load.
  const https = process.getBuiltinModule("node:https");
  const signal = AbortSignal.timeout(ANSWER_MS_MAX);
  return new Promise((resolve, reject) => {
    https
      .get({ ...request, signal, agent: false }, (answer) => {
        bodyOf(answer).then((text) => resolve({ status: answer.statusCode ?? 0, text }), reject);
      })
      .on("error", reject);
  });
}

async function bodyOf(answer: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of answer as AsyncIterable<Buffer>) {
    length += part.length;
    if (length > ANSWER_BYTES_MAX) throw new Final(`it is larger than ${ANSWER_BYTES_MAX} bytes`);
    parts.push(part);
  }
  return Buffer.concat(parts).toString("utf8");
}

/** Secrets come in Base64. One may have binary keys, such as a keystore, beside its passwords. */
function dataOf(
  kind: ReferencedResource["kind"],
  text: string,
): ReadonlyMap<string, string | undefined> {
  const { data } = JSON.parse(text) as { readonly data?: Readonly<Record<string, string>> };
  const decoded = (value: string) => (kind === "secrets" ? secretText(value) : value);
  return new Map(Object.entries(data ?? {}).map(([key, value]) => [key, decoded(value)]));
}

function secretText(base64: string): string | undefined {
  try {
    return decodeText(Buffer.from(base64, "base64"));
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return undefined;
  }
}
