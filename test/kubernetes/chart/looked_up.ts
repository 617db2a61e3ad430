// Renders the chart as an upgrade does: its `lookup` calls reach an API server. This one is a fake
// on loopback that has the given Secrets and nothing else.

import { execFile } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { type Rendered, readRendered, TEMPLATE } from "./rendered.ts";

interface NamedSecret {
  readonly metadata: { readonly name: string };
}

/** The kinds that the chart looks up or creates, by API version. */
const KINDS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  v1: {
    configmaps: "ConfigMap",
    persistentvolumeclaims: "PersistentVolumeClaim",
    secrets: "Secret",
    services: "Service",
  },
  "apps/v1": { statefulsets: "StatefulSet" },
  "batch/v1": { jobs: "Job" },
  "networking.k8s.io/v1": { networkpolicies: "NetworkPolicy" },
  "policy/v1": { poddisruptionbudgets: "PodDisruptionBudget" },
};

function documentsWith(secrets: readonly NamedSecret[]): Map<string, object> {
  const groups = Object.keys(KINDS)
    .filter((groupVersion) => groupVersion !== "v1")
    .map((groupVersion) => ({
      name: groupVersion.split("/")[0],
      versions: [{ groupVersion, version: "v1" }],
    }));
  const documents = new Map<string, object>([
    ["/version", { major: "1", minor: "35", gitVersion: "v1.35.0" }],
    ["/api", { versions: ["v1"] }],
    ["/apis", { groups }],
  ]);
  for (const [groupVersion, kinds] of Object.entries(KINDS)) {
    const base = groupVersion === "v1" ? "/api/v1" : `/apis/${groupVersion}`;
    const resources = Object.entries(kinds).map(([name, kind]) => {
      const list = { apiVersion: groupVersion, kind: `${kind}List`, items: [] };
      documents.set(`${base}/namespaces/shop/${name}`, list);
      return { name, kind, namespaced: true, verbs: ["get", "list"] };
    });
    documents.set(base, { groupVersion, resources });
  }
  for (const secret of secrets) {
    documents.set(`/api/v1/namespaces/shop/secrets/${secret.metadata.name}`, secret);
  }
  return documents;
}

export async function renderBeside(
  secrets: readonly NamedSecret[],
  values: object,
): Promise<Rendered> {
  const documents = documentsWith(secrets);
  await using server = createServer(({ url = "" }, response) => {
    const found = documents.get(url.replace(/\?.*/, ""));
    response.writeHead(found === undefined ? 404 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify(found ?? {}));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return await inTemporaryDirectory(async (folder) => {
    const kubeconfig = {
      clusters: [{ name: "fake", cluster: { server: address } }],
      contexts: [{ name: "fake", context: { cluster: "fake" } }],
      "current-context": "fake",
    };
    await writeFile(join(folder, "config"), JSON.stringify(kubeconfig), { mode: 0o600 });
    const flags = ["--dry-run=server", "--disable-openapi-validation"];
    const env = { PATH: process.env["PATH"], HOME: folder, KUBECONFIG: join(folder, "config") };
    const running = promisify(execFile)("helm", [...TEMPLATE, ...flags], { env });
    running.child.stdin?.end(JSON.stringify(values));
    return readRendered((await running).stdout);
  });
}
