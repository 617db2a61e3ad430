// Lets through what a client may ask before it has logged in, and nothing after its session has
// expired but another login. `connection.ts` asks when a request starts, not when it is read: the
// one before it may change the answer.

import { type Eventual, isLater } from "@odradek/base/async/pending";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import type { SaslAuthenticateResponse } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import { Refusal } from "@odradek/protocol/refusal";
import { FEW_ELEMENTS, readRequest } from "@odradek/protocol/request_limits";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { Reader } from "@odradek/protocol/wire/reader";
import type { RequestContext } from "../context.ts";
import type { Dispatch, Opened, RequestOutcome } from "../dispatch.ts";
import type { LoginState } from "./login_state.ts";
import { BARE_TOKEN } from "./sasl/endpoints.ts";

type Outcome = Eventual<RequestOutcome>;

/** Opens a frame, which may be a token without a header. Malformed as `Dispatch.open`. */
export function openFrame(dispatch: Dispatch, frame: Uint8Array, login: LoginState): Opened {
  if (!login.takesBareTokens) return dispatch.open(frame);
  return {
    endpoint: BARE_TOKEN,
    version: 0,
    correlationId: 0,
    clientId: null,
    body: new Reader(frame),
    isUnknownVersion: false,
    row: BARE_TOKEN.api.key,
  };
}

/**
 * Answers a request if its client may ask it now. Malformed: the connection closes without an
 * answer, and nothing has been done.
 */
export function runAdmitted(
  dispatch: Dispatch,
  opened: Opened,
  { context, login }: { readonly context: RequestContext; readonly login: LoginState },
): Outcome {
  const { api } = opened.endpoint;
  const admittance = login.admit(api.key);
  if (admittance === "closed") {
    const why = login.isOver ? "its SASL session has expired" : "the client has not authenticated";
    login.turnedAway();
    throw new Malformed(`Cannot serve ${api.name}: ${why}`);
  }
  if (admittance === "refused") return refused(opened, login);
  if (login.isOver && api.key !== SaslHandshake.key) return dispatch.run(opened, context);
  return untilAnswered(login, () => {
    const outcome = dispatch.run(opened, context);
    if (opened.endpoint === BARE_TOKEN) return Promise.resolve(outcome).then(bareAnswer);
    if (api.key === ApiVersions.key && isAnswered(outcome)) login.greeted();
    return outcome;
  });
}

/** The token alone; a login that fails is told by the end of the connection. */
function bareAnswer({ answer, version }: RequestOutcome): RequestOutcome {
  const told = answer as SaslAuthenticateResponse | undefined;
  if (told?.errorCode !== 0) return { answer: undefined, version, closes: true };
  return { answer: told.authBytes, version, closes: false };
}

/** Who asks for an unknown version, or names no proper software, may ask again. */
function isAnswered(outcome: Outcome): boolean {
  if (isLater(outcome)) return true;
  return (outcome.answer as { readonly errorCode: number }).errorCode === 0;
}

/** Reads nothing more of the client until it has its answer: what follows depends on that. */
function untilAnswered(login: LoginState, answer: () => Outcome): Outcome {
  login.isBusy = true;
  try {
    const outcome = answer();
    if (isLater(outcome)) return Promise.resolve(outcome).finally(() => (login.isBusy = false));
    login.isBusy = false;
    return outcome;
  } catch (error) {
    login.isBusy = false;
    throw error;
  }
}

/** In the form of its own API, as Kafka does. */
function refused({ endpoint, version, body, ...opened }: Opened, login: LoginState): Outcome {
  if (opened.isUnknownVersion)
    throw new Malformed(`Cannot serve ${endpoint.api.name} during authentication`);
  // The response repeats the request's elements, so a large request gets none.
  const isSmall = body.remaining <= FEW_ELEMENTS;
  const decoded = isSmall ? readRequest(endpoint.api, body, version) : undefined;
  const refusal = new Refusal("ILLEGAL_SASL_STATE");
  const answer = decoded && endpoint.refuse(decoded.request, refusal, version);
  return login
    .fail(`${endpoint.api.name} was received before authentication completed`)
    .then(() => ({ answer, version, closes: true }));
}
