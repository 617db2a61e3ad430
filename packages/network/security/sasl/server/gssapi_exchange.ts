// GSSAPI at the server. As in Kafka, the authorization id is ignored, and a session does not end
// with its ticket unless `connections.max.reauth.ms` makes the client authenticate again.

import { Fault } from "@odradek/base";
import type { AcceptedContext, Gss, KeytabCredentials, LoadGss } from "@odradek/base/gss";
import { LAYER_MESSAGE, NO_LAYER, noGss } from "../gssapi.ts";
import { type ExchangeStep, NO_TOKEN, type ServerExchange } from "../mechanism.ts";

export interface GssapiOptions extends KeytabCredentials {
  /** Maps a principal to a user name. Throws Fault. */
  readonly userOf: (principal: string, defaultRealm: string) => string;
}

/** The limit of Active Directory, whose tickets list the user's groups. */
const TOKEN_BYTES_MAX = 65_535;

/** Throws Fault "configuration" if the library or the key is missing. */
export async function gssapiExchanges(
  options: GssapiOptions,
  load: LoadGss = noGss,
): Promise<() => ServerExchange> {
  const gss = await load();
  const realm = await gss.defaultRealm();
  await gss.checkKeytab(options);
  return () => new GssapiExchange(gss, options, realm);
}

class GssapiExchange implements ServerExchange {
  readonly #gss: Gss;
  readonly #options: GssapiOptions;
  readonly #defaultRealm: string;
  #context: AcceptedContext | undefined;
  #hasOffered = false;

  constructor(gss: Gss, options: GssapiOptions, defaultRealm: string) {
    this.#gss = gss;
    this.#options = options;
    this.#defaultRealm = defaultRealm;
  }

  get user(): string | undefined {
    return this.#context?.principal;
  }

  async step(token: Uint8Array): Promise<ExchangeStep> {
    try {
      return await this.#advance(token);
    } catch (error) {
      this.#context?.close();
      if (!(error instanceof Fault)) throw error;
      // Clients retry after a closed connection, but give up after an error response.
      if (error.kind !== "configuration") return { kind: "malformed", text: error.message };
      // The message has paths of this node, so the client gets only the library's text.
      const { cause, message: detail } = error;
      const why = cause instanceof Error ? cause.message : detail;
      return { kind: "failed", text: `Kerberos authentication failed: ${why}`, detail };
    }
  }

  async #advance(token: Uint8Array): Promise<ExchangeStep> {
    if (token.length > TOKEN_BYTES_MAX) {
      throw new Fault("configuration", `The token exceeds ${TOKEN_BYTES_MAX} bytes`);
    }
    if (this.#context === undefined) {
      this.#context = await this.#gss.accept(this.#options, token);
      if (this.#context.token.length > 0) return { kind: "challenge", token: this.#context.token };
    }
    if (!this.#hasOffered) {
      this.#hasOffered = true;
      return { kind: "challenge", token: await this.#context.wrap(LAYER_MESSAGE) };
    }
    const choice = await this.#context.unwrap(token);
    this.#context.close();
    if (choice.length < LAYER_MESSAGE.length || choice[0] !== NO_LAYER) {
      throw new Fault("configuration", "SASL security layers are not supported; use SASL_SSL");
    }
    const user = this.#options.userOf(this.#context.principal, this.#defaultRealm);
    return { kind: "done", token: NO_TOKEN, user };
  }
}
