// An endpoint is one API as a listener serves it: its versions and its handler. Dispatch knows
// nothing else of an API.

import type { Eventual } from "@odradek/base/async/pending";
import type { Refusal } from "@odradek/protocol/refusal";
import type { AnyApi, Request, ResponseDraft, VersionBounds } from "@odradek/protocol/schema/mod";
import type { RequestContext } from "./context.ts";

/** The result of a handler; undefined: the request has no response (Produce with acks 0). */
export type Answer<A> = ResponseDraft<A> | undefined;

/** What a handler of an API declares. `endpoint` makes an `Endpoint` of it. */
export interface EndpointDefinition<A extends AnyApi> {
  /** The versions that are served. Default: all that the protocol package declares. */
  readonly versions?: VersionBounds;
  /** The versions that ApiVersions reports, if they differ from `versions`. */
  readonly advertised?: VersionBounds;
  /**
   * Whether a request may start before the previous one on the same connection completes. Responses
   * are still sent in the order of the requests. Default: false.
   */
  readonly overlaps?: boolean;
  /**
   * Whether byte fields of the request are views of a shared buffer, which are valid until the
   * handler first awaits. Default: false, which copies them.
   */
  readonly readsInPlace?: boolean;
  /**
   * Responds, in version 0, to a request whose version is not served. Without it the connection is
   * closed. Only ApiVersions has one (KIP-511).
   */
  readonly unknownVersion?: () => ResponseDraft<A>;
  /** Whether a request is a Fetch of another broker, which is counted separately. */
  readonly isOfFollower?: (request: Request<A>, version: number) => boolean;
  /**
   * Handles a request. Throws Refusal to reject it as a whole; `refuse` then builds the response.
   */
  handle(request: Request<A>, context: RequestContext): Eventual<Answer<A>>;
  /** Builds the response that rejects the whole request, in `version`. */
  refuse(request: Request<A>, refusal: Refusal, version: number): Answer<A>;
}

/** An endpoint without the types of its messages, as dispatch handles it. */
export interface Endpoint {
  readonly api: AnyApi;
  readonly versions: VersionBounds;
  readonly advertised: VersionBounds;
  readonly overlaps: boolean;
  readonly readsInPlace: boolean;
  readonly unknownVersion: (() => unknown) | undefined;
  readonly isOfFollower: ((request: unknown, version: number) => boolean) | undefined;
  handle(request: unknown, context: RequestContext): unknown;
  refuse(request: unknown, refusal: Refusal, version: number): unknown;
}

/** Makes the endpoint of an API, with the defaults of its definition. */
export function endpoint<A extends AnyApi>(
  api: A,
  definition: EndpointDefinition<A>,
): Endpoint {
  const versions = definition.versions ?? api.versions;
  return {
    api,
    versions,
    advertised: definition.advertised ?? versions,
    overlaps: definition.overlaps ?? false,
    readsInPlace: definition.readsInPlace ?? false,
    unknownVersion: definition.unknownVersion,
    isOfFollower: definition.isOfFollower as Endpoint["isOfFollower"],
    handle: (request, context) => definition.handle(request as Request<A>, context),
    refuse: (request, refusal, version) =>
      definition.refuse(request as Request<A>, refusal, version),
  };
}
