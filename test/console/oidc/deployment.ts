// A node with single sign-on, its provider, and a reverse proxy that serves the console at /kafka.

import { once } from "node:events";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { type NodeProcess, startProcess } from "../../harness/processes.ts";
import { consoleUrlOf, securedSettings } from "../secured.ts";
import { CLIENT, RESOURCE, startProvider, type TestProvider } from "./provider.ts";

const CLASSES = "org.apache.kafka.common.security.oauthbearer";

export interface SsoDeployment extends AsyncDisposable {
  readonly node: NodeProcess;
  readonly provider: TestProvider;
  /** The origin of the proxy. */
  readonly origin: string;
}

export function ssoSettings(port: number, issuer: string, publicUrl: string): string[] {
  const bearer = "listener.name.users.oauthbearer.sasl";
  return [
    ...securedSettings([`PLAINTEXT://127.0.0.1:${port}`, `USERS://127.0.0.1:${port + 1}`]),
    "listener.name.users.sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
    `${bearer}.jaas.config=${CLASSES}.OAuthBearerLoginModule required;`,
    `${bearer}.server.callback.handler.class=${CLASSES}.OAuthBearerValidatorCallbackHandler`,
    `sasl.oauthbearer.jwks.endpoint.url=${issuer}/jwks`,
    `sasl.oauthbearer.expected.issuer=${issuer}`,
    `sasl.oauthbearer.expected.audience=kafka,${CLIENT.id}`,
    `odradek.console.public.url=${publicUrl}`,
    `odradek.console.oidc.issuer.url=${issuer}`,
    `odradek.console.oidc.client.id=${CLIENT.id}`,
    `odradek.console.oidc.client.secret=${CLIENT.secret}`,
    `odradek.console.oidc.parameters=resource=${RESOURCE}`,
  ];
}

async function startProxy(port: number, target: string): Promise<Disposable> {
  const server = createServer((incoming, response) => {
    const { url = "", method, headers } = incoming;
    if (!url.startsWith("/kafka/")) {
      response.writeHead(404).end();
      return;
    }
    const options = { path: url.slice("/kafka".length), method, headers };
    const forwarded = request(target, options, (upstream) => {
      upstream.pipe(response.writeHead(upstream.statusCode ?? 502, upstream.headers));
    });
    incoming.pipe(forwarded.on("error", () => response.destroy()));
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return { [Symbol.dispose]: () => server.close().closeAllConnections() };
}

export async function startSsoDeployment(settings: readonly string[] = []): Promise<SsoDeployment> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("console-oidc"), removeFolder);
  const port = await freePorts(4);
  const origin = `http://127.0.0.1:${port + 2}`;
  const provider = cleanup.use(await startProvider(port + 3, `${origin}/kafka`));
  const allowed = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${provider.issuer}/jwks`;
  const node = await startProcess({
    port,
    dataDir: join(folder, "data"),
    overrides: [...ssoSettings(port, provider.issuer, `${origin}/kafka`), ...settings],
    environment: { KAFKA_OPTS: allowed },
  });
  cleanup.defer(() => node.kill());
  cleanup.use(await startProxy(port + 2, consoleUrlOf(node.output())));
  const resources = cleanup.move();
  return { node, provider, origin, [Symbol.asyncDispose]: () => resources.disposeAsync() };
}
