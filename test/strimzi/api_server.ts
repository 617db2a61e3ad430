// Stands in for the API server of Kubernetes: it shows secrets to a client that has the token of
// the pod's service account.

import { readFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";

/** Texts by key, by the name of the secret. */
export type Secrets = Map<string, Readonly<Record<string, string>>>;

export const NAMESPACE = "here";
export const TOKEN = "token-of-the-pod";

export interface ApiServer extends AsyncDisposable {
  readonly port: number;
  readonly secrets: Secrets;
  /** The paths that were asked for. */
  readonly asked: readonly string[];
}

/** `certificate`: a PEM file with the key of the server. */
export async function serveSecrets(secrets: Secrets, certificate: string): Promise<ApiServer> {
  const pem = await readFile(certificate);
  const asked: string[] = [];
  const server = createServer({ key: pem, cert: pem }, ({ url = "", headers }, response) => {
    asked.push(url);
    const name = url.replace(`/api/v1/namespaces/${NAMESPACE}/secrets/`, "");
    const texts = secrets.get(name);
    if (headers.authorization !== `Bearer ${TOKEN}`) return response.writeHead(401).end();
    if (texts === undefined) return response.writeHead(404).end();
    const data = Object.entries(texts).map(([key, text]) => [key, btoa(text)]);
    return response.end(JSON.stringify({ kind: "Secret", data: Object.fromEntries(data) }));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    port: (server.address() as AddressInfo).port,
    secrets,
    asked,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
