// An OpenID Connect provider on loopback. Its pages are replaced, because the package's own load
// fonts from the internet. Its host is `localhost`, which is another site than 127.0.0.1.

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { decodeJwt, exportJWK, generateKeyPair, type JWTPayload, SignJWT } from "jose";
import Provider, { type Configuration } from "oidc-provider";

export const CLIENT = { id: "odradek-console", secret: "planted client+secret:%" };
export const RESOURCE = "urn:kafka";

export interface ProviderBehavior {
  tokenSeconds: number;
  issuesRefreshTokens: boolean;
  /** Replaces claims of a token, which then gets a valid signature again. */
  altered: { readonly token: "id_token" | "access_token"; readonly claims: JWTPayload } | undefined;
}

export const NORMAL: ProviderBehavior = {
  tokenSeconds: 3600,
  issuesRefreshTokens: true,
  altered: undefined,
};

export interface TestProvider extends Disposable {
  readonly issuer: string;
  readonly behavior: ProviderBehavior;
  /** The grant type of each token response, and "revoked" for each revoked grant. */
  readonly events: string[];
  /** Every token that was issued. */
  readonly tokens: string[];
}

function configuration(consoleUrl: string, behavior: ProviderBehavior): Configuration {
  return {
    clients: [
      {
        client_id: CLIENT.id,
        client_secret: CLIENT.secret,
        grant_types: ["authorization_code", "refresh_token"],
        redirect_uris: [`${consoleUrl}/oidc/callback`],
        post_logout_redirect_uris: [`${consoleUrl}/`],
      },
    ],
    cookies: { keys: ["cookie key of the tests"] },
    pkce: { required: () => true },
    findAccount: (_, accountId) => ({ accountId, claims: () => ({ sub: accountId }) }),
    issueRefreshToken: () => behavior.issuesRefreshTokens,
    rotateRefreshToken: true,
    ttl: {
      ...{ Grant: 3600, IdToken: 3600, Interaction: 3600, RefreshToken: 3600, Session: 3600 },
      AccessToken: () => behavior.tokenSeconds,
    },
    renderError(context, { error }) {
      context.body = error;
    },
    features: {
      devInteractions: { enabled: false },
      revocation: { enabled: true },
      resourceIndicators: {
        getResourceServerInfo: () => ({ scope: "", audience: "kafka", accessTokenFormat: "jwt" }),
      },
      rpInitiatedLogout: {
        logoutSource(context, form) {
          context.body = `${form}<button form="op.logoutForm" name=logout value=yes>Leave</button>`;
        },
      },
    },
  };
}

/** Accepts any account name. An empty one cancels the sign-in. */
async function interact(
  provider: Provider,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const accountId = new URLSearchParams(request.url?.split("?")[1]).get("account");
  if (accountId === null) {
    response.setHeader("content-type", "text/html");
    response.end("<form><input name=account aria-label=Account></form>");
    return;
  }
  const grant = new provider.Grant({ accountId, clientId: CLIENT.id });
  grant.addOIDCScope("openid profile offline_access");
  const result = accountId
    ? { login: { accountId }, consent: { grantId: await grant.save() } }
    : { error: "access_denied" };
  await provider.interactionFinished(request, response, result);
}

export async function startProvider(port: number, consoleUrl: string): Promise<TestProvider> {
  const issuer = `http://localhost:${port}`;
  const behavior = { ...NORMAL };
  const [events, tokens]: [string[], string[]] = [[], []];
  const header = { alg: "RS256", kid: "test" };
  const { privateKey } = await generateKeyPair(header.alg, { extractable: true });
  const jwks = { keys: [{ ...(await exportJWK(privateKey)), ...header }] };
  const provider = new Provider(issuer, { ...configuration(consoleUrl, behavior), jwks });
  provider.on("grant.success", ({ oidc }) => events.push(`${oidc.params?.["grant_type"]}`));
  provider.on("grant.revoked", () => events.push("revoked"));
  provider.use(async (context, next) => {
    await next();
    if (context.path !== "/token" || context.status !== 200) return;
    const body = context.body as Record<string, string>;
    const { token, claims } = behavior.altered ?? {};
    if (token !== undefined) {
      const payload: JWTPayload = Object.assign(decodeJwt(body[token] ?? ""), claims);
      body[token] = await new SignJWT(payload).setProtectedHeader(header).sign(privateKey);
    }
    tokens.push(...["id", "access", "refresh"].flatMap((kind) => body[`${kind}_token`] ?? []));
  });
  const handle = provider.callback();
  const server = createServer((request, response) => {
    const isInteraction = request.url?.startsWith("/interaction/");
    void (isInteraction ? interact(provider, request, response) : handle(request, response));
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    issuer,
    behavior,
    events,
    tokens,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
